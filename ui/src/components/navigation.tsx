import { usePrincipal } from "../context.ts";
import { type Page, pageGroups } from "../features/define-feature.ts";
import { useFeaturePages } from "../features/parts.tsx";
import { mayOpen, pageLink } from "../route/route.ts";
import { ManualLink } from "./help-link.tsx";
import { Icon } from "./icon.tsx";
import { usePopup } from "./use-popup.ts";

/** The pages that the user may open, by group: a sidebar on wide screens, and a menu on narrow ones. */
export function Navigation({ current }: { readonly current: Page | undefined }) {
  const { rules } = usePrincipal();
  const { open, close, container, button } = usePopup<HTMLElement>();
  const allowed = useFeaturePages().filter((page) => mayOpen(rules, page));
  const groups = Object.entries(pageGroups)
    .map(([id, title]) => ({ id, title, pages: allowed.filter(({ group }) => group === id) }))
    .filter(({ pages }) => pages.length > 0);
  return (
    <nav class="pages" aria-label="Pages" {...container}>
      <button type="button" class="pages-button" aria-label="Menu" aria-controls="page-groups" {...button}>
        <Icon name={open ? "close" : "menu"} />
      </button>
      <div id="page-groups" class={open ? "page-groups open" : "page-groups"}>
        {groups.map(({ id, title, pages }) => (
          <div key={id} class="page-group" role="group" aria-labelledby={`page-group-${id}`}>
            <p id={`page-group-${id}`}>{title}</p>
            {pages.map((page) => (
              <a
                key={page.title}
                href={pageLink(page)}
                aria-current={page === current ? "page" : undefined}
                onClick={close}
              >
                {page.title}
              </a>
            ))}
          </div>
        ))}
        <div class="page-group">
          <ManualLink>Manual</ManualLink>
        </div>
      </div>
    </nav>
  );
}
