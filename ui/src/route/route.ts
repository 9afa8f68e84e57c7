/** The parts of the security area, in the order in which they stand. */
export const securitySections = [
  "overview",
  "join-tokens",
  "users",
  "roles",
  "sessions",
  "api-tokens",
  "certificates",
  "client-certificates",
  "audit",
] as const;
export type SecuritySection = (typeof securitySections)[number];

/** The parts of the pages about pins, in the order in which they stand. */
export const pinsSections = ["pins", "reservations", "limits"] as const;
export type PinsSection = (typeof pinsSections)[number];

/** Pages whose name alone is their path. */
const plainPages = ["nodes", "events", "mesh", "clusters", "new-cluster", "backups"] as const;

type Route =
  | { readonly page: (typeof plainPages)[number] }
  | { readonly page: "node"; readonly id: string }
  | { readonly page: "cluster"; readonly id: string }
  | { readonly page: "pins"; readonly section: PinsSection }
  | { readonly page: "security"; readonly section: SecuritySection }
  | { readonly page: "missing"; readonly path: string };

export function parseRoute(path: string): Route {
  const parts = path.split("/").filter(Boolean);
  const [first, second] = parts;
  if (parts.length === 0) return { page: "nodes" };
  const page = plainPages.find((name) => name === first);
  if (parts.length === 1 && page !== undefined) return { page };
  if (parts.length === 2 && (first === "nodes" || first === "clusters") && second !== undefined) {
    const id = decode(second);
    if (id !== null) return { page: first === "nodes" ? "node" : "cluster", id };
  }
  if (first === "security" && parts.length <= 2) {
    const section = securitySections.find((name) => name === (second ?? "overview"));
    if (section !== undefined) return { page: "security", section };
  }
  if (first === "pins" && parts.length <= 2) {
    const section = pinsSections.find((name) => name === (second ?? "pins"));
    if (section !== undefined && second !== "pins") return { page: "pins", section };
  }
  return { page: "missing", path };
}

function decode(part: string): string | null {
  try {
    return decodeURIComponent(part);
  } catch (error) {
    // A path typed by hand may hold a lone `%`.
    if (error instanceof URIError) return null;
    throw error;
  }
}

/** The path of a node's own page. As all paths in links it has no `/` before it: a proxy may serve the UI under a path. */
export function nodePath(id: string): string {
  return `nodes/${encodeURIComponent(id)}`;
}

export function clusterPath(id: string): string {
  return `clusters/${encodeURIComponent(id)}`;
}

export function securityPath(section: SecuritySection): string {
  return section === "overview" ? "security" : `security/${section}`;
}

/** The path of a part of the pages about pins; with the header of that node, and a resource of it chosen. */
export function pinsPath(section: PinsSection, chosen: { node?: string; resource?: string } = {}): string {
  const path = section === "pins" ? "pins" : `pins/${section}`;
  const query = new URLSearchParams(chosen).toString();
  return query === "" ? path : `${path}?${query}`;
}

/** Is it a path that this UI has a page for, and not a file or an answer of the API? */
export function isPage(path: string): boolean {
  return !path.startsWith("/api/") && !/\.[a-z0-9]+$/i.test(path);
}
