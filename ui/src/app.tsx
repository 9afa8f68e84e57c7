import { useEffect, useRef } from "preact/hooks";
import { ErrorBoundary } from "./components/error-boundary.tsx";
import { Header } from "./components/header.tsx";
import { LoadFailure, lazyPage } from "./components/pages.tsx";
import { Announcer, Banners } from "./connection/banners.tsx";
import { usePrincipal } from "./context.ts";
import { useFeaturePages } from "./features/parts.tsx";
import { path } from "./route/location.ts";
import { matchRoute, mayOpen, type RouteMatch } from "./route/route.ts";
import { shownPath } from "./route/shown-path.ts";
import { usePeerDisplayName, useSession } from "./session/session-context.ts";

const NoPage = lazyPage(async () => (await import("./components/no-page.tsx")).NoPage);

/** The header, the banners, and the page for the current URL. */
export function App() {
  const { lost } = useSession();
  const peerName = usePeerDisplayName();
  const match = matchRoute(useFeaturePages(), shownPath.value);
  const title = match === null ? "Not found" : (match.route.title ?? match.page.title);
  useEffect(() => {
    document.title = `${lost.value ? "(not responding) " : ""}${title} · ${peerName} · Pi-Controller`;
  }, [title, peerName, lost.value]);
  useFocusOnNavigation();
  return (
    <>
      <a class="skip" href="#main" onClick={skipToContent}>
        Skip to content
      </a>
      <Header current={match?.page} />
      <Announcer />
      <div class="content">
        <Banners />
        <main id="main" tabIndex={-1} class={lost.value ? "outdated" : ""}>
          <ErrorBoundary fallback={<LoadFailure what="page" />} retryOn={path.value}>
            <PageContent match={match} />
          </ErrorBoundary>
        </main>
      </div>
    </>
  );
}

/** Does not follow the link, because `<base>` would resolve `#main` to a different page. */
function skipToContent(event: Event): void {
  event.preventDefault();
  document.getElementById("main")?.focus();
}

/** Moves the focus to the new page after navigation, since the link that had it may be gone. */
function useFocusOnNavigation(): void {
  const shown = useRef(path.value);
  useEffect(() => {
    if (shown.current === path.value) return;
    shown.current = path.value;
    document.getElementById("main")?.focus({ preventScroll: true });
  }, [path.value]);
}

function PageContent({ match }: { readonly match: RouteMatch | null }) {
  const { rules } = usePrincipal();
  if (match === null || !mayOpen(rules, match.page)) return <NoPage title={match?.page.title} />;
  return <>{match.route.render(match.id)}</>;
}
