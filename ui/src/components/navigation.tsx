import { usePrincipal } from "../context.ts";
import { areas, type Page } from "../features/define-feature.ts";
import { useFeaturePages } from "../features/parts.tsx";
import { administrationLast, mayOpen, pageLink } from "../route/route.ts";
import { ManualLink } from "./help-link.tsx";
import { Icon } from "./icon.tsx";
import { usePopup } from "./use-popup.ts";

/** A user with no more pages than this sees them all at once. */
const MAX_UNFOLDED = 6;

/**
 * The pages that the user may open, by area: a sidebar on wide screens, and a menu on narrow ones. The current area is unfolded,
 * and each of the others is one entry.
 */
export function Navigation({ current }: { readonly current: Page | undefined }) {
  const { rules } = usePrincipal();
  const { open, close, container, button } = usePopup<HTMLElement>();
  const allowed = useFeaturePages().filter((page) => mayOpen(rules, page));
  const link = (page: Page) => (
    <a
      key={page.title}
      href={pageLink(page)}
      aria-current={page === current ? "page" : undefined}
      onClick={close}
    >
      {page.title}
    </a>
  );
  const isCurrent = (pages: readonly Page[]) => current !== undefined && pages.includes(current);

  function area([id, { title, purpose }]: [string, { readonly title: string; readonly purpose: string }]) {
    const pages = allowed.filter((page) => page.area === id);
    const [first, second] = pages;
    if (first === undefined) return null;
    if (second === undefined && first.title === title)
      return (
        <p key={id} class="page-area page-alone">
          {link(first)} <small>{purpose}</small>
        </p>
      );
    const administration = pages.filter(({ isAdministration }) => isAdministration === true);
    return (
      <details key={id} open={isCurrent(pages)}>
        <summary>
          <Label title={title} purpose={purpose} />
        </summary>
        {pages.filter((page) => !administration.includes(page)).map((page) => link(page))}
        {administration.length > 0 && (
          <details open={isCurrent(administration)}>
            <summary>
              <Label title="Administration" purpose="Users, backups, updates, alerts and logs" />
            </summary>
            {administration.map((page) => link(page))}
          </details>
        )}
      </details>
    );
  }

  return (
    <nav class="pages" aria-label="Pages" {...container}>
      <button type="button" class="pages-button" aria-label="Menu" aria-controls="page-groups" {...button}>
        <Icon name={open ? "close" : "menu"} />
      </button>
      <div id="page-groups" class={open ? "page-groups open" : "page-groups"}>
        {allowed.length <= MAX_UNFOLDED
          ? allowed.toSorted(administrationLast).map((page) => link(page))
          : Object.entries(areas).map(area)}
        <ManualLink>Manual</ManualLink>
      </div>
    </nav>
  );
}

function Label({ title, purpose }: { readonly title: string; readonly purpose: string }) {
  return (
    <span class="page-area">
      <b>{title}</b> <small>{purpose}</small>
    </span>
  );
}
