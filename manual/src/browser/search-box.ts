import type { Search, SearchEntry, SearchResult } from "./search-index.ts";

/** Turns on the search box in the header. The index is loaded when the box is first used. */
export function enableSearch(box: HTMLElement, site: URL): void {
  const input = box.querySelector("input");
  const panel = box.querySelector<HTMLElement>(".results");
  const status = box.querySelector("p");
  const list = box.querySelector("ol");
  if (input === null || panel === null || status === null || list === null) return;
  let loading: Promise<Search> | undefined;

  const update = async (): Promise<void> => {
    panel.hidden = input.value.trim() === "";
    try {
      if (loading === undefined) status.textContent = "Searching…";
      const search = await (loading ??= loadSearch(site));
      const results = search(input.value);
      status.textContent = results.length === 0 ? "No results. Try other words." : "";
      list.replaceChildren(...results.map((result) => itemOf(result, site)));
    } catch {
      loading = undefined;
      status.textContent = "Search is not available, because this node cannot be reached.";
    }
  };

  const moveFocus = (step: number): void => {
    const stops: HTMLElement[] = [input, ...list.querySelectorAll("a")];
    stops[stops.findIndex((stop) => stop === document.activeElement) + step]?.focus();
  };

  input.addEventListener("input", () => void update());
  input.addEventListener("focus", () => void update());
  box.addEventListener("keydown", (event) => {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
      event.preventDefault();
      moveFocus(event.key === "ArrowDown" ? 1 : -1);
    } else if (event.key === "Enter" && event.target === input) {
      void update().then(() => list.querySelector("a")?.click());
    } else if (event.key === "Escape") {
      input.value = "";
      input.focus();
      panel.hidden = true;
    }
  });
  document.addEventListener("click", ({ target }) => {
    if (target !== input) panel.hidden = true;
  });
  document.addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.target === input) return;
    event.preventDefault();
    input.focus();
  });
  box.hidden = false;
}

async function loadSearch(site: URL): Promise<Search> {
  const [{ createSearch }, response] = await Promise.all([
    import("./search-index.ts"),
    fetch(new URL("search.json", site)),
  ]);
  if (!response.ok) throw new Error(`search.json: HTTP ${response.status}`);
  return createSearch((await response.json()) as SearchEntry[]);
}

function itemOf({ excerpt, heading, id, page, part }: SearchResult, site: URL): HTMLElement {
  const link = element(
    "a",
    element("small", heading === page ? part : `${part} › ${page}`),
    element("strong", heading),
    element("span", ...excerpt.map((text, index) => (index % 2 === 1 ? element("mark", text) : text))),
  );
  link.href = new URL(id, site).href;
  return element("li", link);
}

function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  ...children: readonly (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}
