import { useComputed } from "@preact/signals";
import { usePrincipal } from "../context.ts";
import { areas, type Page } from "../features/define-feature.ts";
import { useFeaturePages } from "../features/parts.tsx";
import { administrationLast, mayOpen, pageLink } from "../route/route.ts";
import { useSession } from "../session/session-context.ts";
import { ManualLink } from "./help-link.tsx";
import { Icon } from "./icon.tsx";
import { usePopup } from "./use-popup.ts";

/** A user with no more pages than this sees them all at once. */
const MAX_UNFOLDED = 6;

/**
 * The pages that the user may open, by area: a sidebar on wide screens, and a menu on narrow ones. An area's title opens its first
 * page, except that of the mesh, whose main pages are always in sight. Below it are the pages in use, and the others unfold.
 */
export function Navigation({ current }: { readonly current: Page | undefined }) {
  const { rules } = usePrincipal();
  const { open, close, container, button } = usePopup<HTMLElement>();
  const inUse = useFeaturesInUse();
  const allowed = useFeaturePages().filter((page) => mayOpen(rules, page));
  const link = (page: Page, title = page.title) => (
    <a
      key={title}
      href={pageLink(page)}
      aria-current={page === current && title === page.title ? "page" : undefined}
      onClick={close}
    >
      {title}
    </a>
  );
  const isInSight = ({ area, feature, isAdministration }: Page) =>
    area === "mesh" ? isAdministration !== true : feature !== undefined && inUse.includes(feature);

  function area([id, { title, purpose }]: [string, { readonly title: string; readonly purpose: string }]) {
    const pages = allowed.filter((page) => page.area === id);
    const [first] = pages;
    if (first === undefined) return null;
    const below = pages.filter((page) => page.title !== title);
    const folded = below.filter((page) => !isInSight(page));
    const isMesh = id === "mesh";
    return (
      <div key={id} class="page-area">
        <p>
          {isMesh ? <b>{title}</b> : link(first, title)} <small>{purpose}</small>
        </p>
        {below.filter(isInSight).map((page) => link(page))}
        {folded.length > 0 && (
          <details open={(isMesh ? folded : pages).some((page) => page === current)}>
            {isMesh ? (
              <summary>Administration</summary>
            ) : (
              <summary class="beside-title" aria-label={`More in ${title}`} />
            )}
            {folded.map((page) => link(page))}
          </details>
        )}
      </div>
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

/** Renders the menu again only if the list changes, and not with every poll. */
function useFeaturesInUse(): readonly string[] {
  const { mesh } = useSession();
  return useComputed(() => mesh.value?.value.featuresInUse?.join()).value?.split(",") ?? [];
}
