// The packaged peer on test machines, used from another one as a person's laptop does.
import type { OperationView } from "@pi-controller/operations";
import type { NodeView } from "@pi-controller/schema";
import { type AskApi, bearer, becomesMember, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { askFrom } from "../from-host.ts";
import { endOf } from "../operation-end.ts";
import { waitFor } from "../wait.ts";
import type { Machine } from "./machine.ts";

export const PORT = 8080;

/** Installs a local package as users do, without downloading anything. */
export async function install(machine: Machine, packageFile: string): Promise<string> {
  await machine.copy(packageFile, "/root/pi-controller.deb");
  return machine.run(["apt-get", "install", "--yes", "--quiet", "/root/pi-controller.deb"]);
}

/** Asks the API of a machine over HTTPS, from another host. */
export function askOver(from: Pick<Machine, "host">, to: Pick<Machine, "host">, port = PORT): AskApi {
  return async (path, request) => {
    const { status, headers, text } = await askFrom(
      from.host,
      `https://${to.host.address}:${port}${path}`,
      request,
    );
    const isJson = /json/.test(headers["content-type"] ?? "");
    return {
      status,
      // Node returns this header as an array.
      headers: { ...headers, "set-cookie": [headers["set-cookie"] ?? ""].flat().join("; ") },
      body: isJson ? (JSON.parse(text) as unknown) : text,
    };
  };
}

/** Asks the API of a machine over plain HTTP on its own loopback, which also works while its cable is pulled. */
export function askItself({ host }: Machine): AskApi {
  return (path, request) => host.fetchJson(`http://127.0.0.1:${PORT}${path}`, request);
}

/** Requests a path below `/api/v2/` as the mesh's admin. Throws an Error with the peer's message on failure. */
export type Command = <Answer>(
  method: string,
  path: string,
  body?: object,
  headers?: Readonly<Record<string, string>>,
) => Promise<Answer>;

export function commandOver(ask: AskApi, access: MeshAccess): Command {
  return async <Answer>(method: string, path: string, body?: object, headers = {}) => {
    const answer = await ask(`/api/v2/${path}`, {
      method,
      headers: { ...bearer(access), "content-type": "application/json", ...headers },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body as Answer;
  };
}

/**
 * Waits until an operation has ended.
 *
 * @returns the finished operation
 * @throws Error with what went wrong, if anything did
 */
export async function succeeds(
  command: Command,
  { id, title }: OperationView,
  withinMs: number,
): Promise<OperationView> {
  const ended = await endOf(() => command<OperationView>("GET", `operations/${id}`), withinMs);
  if (ended.state !== "done") {
    throw new Error(`"${title}" is ${ended.state}: ${JSON.stringify([ended.problem, ended.steps])}`);
  }
  return ended;
}

/** Uploads a package of this computer to a machine's mesh, with curl on that machine. */
export async function upload(machine: Machine, access: MeshAccess, packageFile: string): Promise<void> {
  await machine.copy(packageFile, "/root/new.deb");
  const url = `https://${machine.host.address}:${PORT}/api/v2/upgrades/packages/`;
  const curl = ["curl", "--silent", "--show-error", "--insecure", "--fail-with-body", "--header", "@-"];
  await machine.run(
    [...curl, "--upload-file", "/root/new.deb", url],
    `Authorization: ${bearer(access).authorization}\n`,
  );
}

/** What `pi-controller status` says on a machine. */
export async function statusOf(machine: Machine): Promise<string> {
  return (await machine.attempt(["pi-controller", "status"])).stdout;
}

/** The set-up code, as a person reads it there. */
export async function shownCode(machine: Machine): Promise<string> {
  const status = await statusOf(machine);
  const [, code] = /Set-up code +(\S+)/.exec(status) ?? [];
  if (code === undefined) throw new Error(`${machine.name} shows no set-up code:\n${status}`);
  return code;
}

/** Has a mesh find a new machine, and admits it with the code that it shows. */
export async function approve(
  ask: AskApi,
  access: MeshAccess,
  machine: Machine,
  from: Pick<Machine, "host">,
): Promise<void> {
  const headers = { ...bearer(access), "content-type": "application/json" };
  const pending = await waitFor(`${machine.name} is found`, async () => {
    const { body } = await ask("/api/v2/pending-nodes", { headers });
    const { items } = body as { items: readonly { id: string; name: string }[] };
    return items.find(({ name }) => name === machine.name);
  });
  const { status, body } = await ask(`/api/v2/pending-nodes/${pending.id}/approve`, {
    method: "POST",
    headers,
    body: JSON.stringify({ code: await shownCode(machine), password: access.password }),
  });
  if (status !== 200) throw new Error(`${machine.name} is not approved: ${JSON.stringify(body)}`);
  await becomesMember(askOver(from, machine));
  // The node is listed from its admission on, before it has connected.
  const hasJoined = async () => {
    const node = (await ask(`/api/v2/nodes/${pending.id}`, { headers })).body as Partial<NodeView>;
    return node.membership?.state === "alive" && node.addresses?.length !== 0;
  };
  await waitFor(`${machine.name} has announced itself`, hasJoined);
}
