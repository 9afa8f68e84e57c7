export interface Page {
  readonly items: readonly unknown[];
  readonly nextCursor: string | null;
}

interface PageQuery {
  readonly cursor?: string;
}

/** Fetches every page of a list. @returns the last page, with the items of all pages */
export async function allPages<Some extends Page>(
  fetchPage: (query: PageQuery) => Promise<Some>,
): Promise<Some> {
  let page = await fetchPage({});
  const items = [...page.items];
  while (page.nextCursor !== null) {
    page = await fetchPage({ cursor: page.nextCursor });
    items.push(...page.items);
  }
  return { ...page, items };
}
