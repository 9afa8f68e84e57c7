import { useEffect, useRef } from "preact/hooks";
import { Header } from "./components/header.tsx";
import { lazyPage } from "./components/pages.tsx";
import { Announcer, Banners } from "./connection/banners.tsx";
import { useMay, usePinRights, usePrincipal } from "./context.ts";
import { EventsPage } from "./events/events-page.tsx";
import { MeshPage } from "./mesh/mesh-page.tsx";
import { NodePage } from "./node/node-page.tsx";
import { NodesPage } from "./nodes/nodes-page.tsx";
import { path, route } from "./route/location.ts";
import { usePeerDisplayName, useSession } from "./session/session-context.ts";

/** The whole page: header, what is wrong, and the page that the address bar names. */
export function App() {
  const { lost } = useSession();
  const peerName = usePeerDisplayName();
  const { page } = route.value;
  useEffect(() => {
    const title = page === "node" ? "Node" : page === "missing" ? "Not found" : titles[page];
    document.title = `${lost.value ? "(offline) " : ""}${title} · ${peerName} · Pi-Controller`;
  }, [page, peerName, lost.value]);
  useFocusOnNavigation();
  return (
    <>
      <a class="skip" href="#main" onClick={skipToContent}>
        Skip to content
      </a>
      <Header />
      <Announcer />
      <Banners />
      <main id="main" tabIndex={-1} class={lost.value ? "outdated" : ""}>
        <Page />
      </main>
    </>
  );
}

/** Not by its address, which would be another page where the UI does not begin at the page that is open. */
function skipToContent(event: Event): void {
  event.preventDefault();
  document.getElementById("main")?.focus();
}

/** After a link, a screen reader goes on at the new page instead of at a link that may be gone. */
function useFocusOnNavigation(): void {
  const shown = useRef(path.value);
  useEffect(() => {
    if (shown.current === path.value) return;
    shown.current = path.value;
    document.getElementById("main")?.focus({ preventScroll: true });
  }, [path.value]);
}

const titles = {
  nodes: "Nodes",
  events: "Events",
  mesh: "Mesh",
  pins: "Pins",
  clusters: "Clusters",
  cluster: "Cluster",
  "new-cluster": "Create cluster",
  backups: "Backups",
  security: "Security",
} as const;
const PinsPage = lazyPage(async () => (await import("./pins/pins-page.tsx")).PinsPage);
const ClustersPage = lazyPage(async () => (await import("./clusters/clusters-page.tsx")).ClustersPage);
const ClusterPage = lazyPage(async () => (await import("./clusters/cluster-page.tsx")).ClusterPage);
const NewClusterPage = lazyPage(
  async () => (await import("./clusters/create-cluster-page.tsx")).CreateClusterPage,
);
const BackupsPage = lazyPage(async () => (await import("./backups/backups-page.tsx")).BackupsPage);
const SecurityPage = lazyPage(async () => (await import("./security/security-page.tsx")).SecurityPage);

function Page() {
  const may = useMay();
  const mayWithPins = usePinRights();
  const current = route.value;
  switch (current.page) {
    case "nodes":
    case "node":
      if (!may("list", "nodes")) return <NotAllowed what="the nodes" />;
      // A key of its own: nothing of one node's page must stay when another's is opened.
      return current.page === "node" ? <NodePage key={current.id} id={current.id} /> : <NodesPage />;
    case "pins":
      return mayWithPins("list") ? <PinsPage section={current.section} /> : <NotAllowed what="pins" />;
    case "clusters":
    case "cluster":
    case "new-cluster":
      if (!may("list", "clusters")) return <NotAllowed what="clusters" />;
      if (current.page === "cluster") return <ClusterPage key={current.id} id={current.id} />;
      return current.page === "clusters" ? <ClustersPage /> : <NewClusterPage />;
    case "events":
      return may("list", "events") ? <EventsPage /> : <NotAllowed what="events" />;
    case "mesh":
      return may("get", "mesh") ? <MeshPage /> : <NotAllowed what="the mesh" />;
    case "backups":
      return may("list", "backups") ? <BackupsPage /> : <NotAllowed what="backups" />;
    case "security":
      return <SecurityPage section={current.section} />;
    case "missing":
      return (
        <section class="empty">
          <h1>Page not found</h1>
          <p>
            There is no page at <code>{current.path}</code>.
          </p>
          <p>
            <a href="./">Nodes</a> · <a href="events">Events</a> · <a href="mesh">Mesh</a>
          </p>
        </section>
      );
  }
}

/** In the place of a page that the user's roles do not let them see. */
function NotAllowed({ what }: { readonly what: string }) {
  const { userName, roles } = usePrincipal();
  return (
    <section class="empty">
      <h1>You don’t have access to {what}</h1>
      <p>
        {userName} has {roles.length === 0 ? "no role" : `the role ${roles.join(", ")}`}. Ask an admin for
        access.
      </p>
      <p>
        <a href="security">See your permissions</a>
      </p>
    </section>
  );
}
