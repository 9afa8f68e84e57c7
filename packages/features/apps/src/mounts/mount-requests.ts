import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { AppMount, acceptAppLoss, listAppMounts } from "../contract/index.ts";
import { liveNodesOf, requireIdle } from "../deploy/app-operations.ts";
import { isWithin } from "../files/index.ts";
import { acceptLossHere, readMountsHere } from "../node-procedures.ts";
import { sourcesWithout } from "./checks.ts";

type Instance = z.infer<typeof listAppMounts.input>;

/** Takes users' requests about an app's mounts to its nodes. All methods throw MeshError. */
export class MountRequests {
  readonly #components: AppsComponents;

  constructor(components: AppsComponents) {
    this.#components = components;
  }

  async list(
    { name, node: chosen }: Instance,
    call: CallContext,
  ): Promise<z.infer<typeof listAppMounts.output>> {
    const { calls, registry } = this.#components;
    const lists = await Promise.all(
      liveNodesOf(this.#components, registry.requireWithGuests(name), chosen).map(async (node) => {
        const { items } = await calls.call(readMountsHere, { node, name }, call);
        return items.map((mount) => ({ ...mount, node }));
      }),
    );
    return { items: lists.flat() };
  }

  async acceptLoss(
    { name, node: chosen }: Instance,
    call: CallContext,
  ): Promise<z.infer<typeof acceptAppLoss.output>> {
    const { calls, registry } = this.#components;
    const record = registry.requireWithGuests(name);
    requireIdle(this.#components, name);
    const sources: string[] = [];
    for (const node of liveNodesOf(this.#components, record, chosen))
      sources.push(...(await calls.call(acceptLossHere, { node, name }, call)).sources);
    if (sources.length === 0)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `App ${name} is not waiting for missing data. To let the last backup of vanished data expire, run: pictl apps backup ${name} --release-last-good`,
      );
    return { sources: [...new Set(sources)] };
  }
}

const REMARKS = {
  update: (mounts) =>
    sourcesWithout(mounts, "rollback").map(
      (source) => `Data in ${source} is not rolled back if the update fails.`,
    ),
  undo: (mounts) =>
    sourcesWithout(mounts, "rollback").map(
      (source) => `Data in ${source} stays as it is, unless the last change copied it.`,
    ),
  delete: (mounts) =>
    mounts
      .filter((mount) => outlivesApp(mount, mounts))
      .map(({ source }) => `Data in ${source} is not deleted.`),
} satisfies Record<string, (mounts: readonly AppMount[]) => string[]>;

/** Names the data that an operation without a plan leaves out. A node that cannot tell adds nothing. */
export async function remarksOnData(
  { calls }: Pick<AppsComponents, "calls">,
  {
    action,
    name,
    nodes,
  }: { readonly action: keyof typeof REMARKS; readonly name: string; readonly nodes: readonly NodeId[] },
  call: CallContext,
): Promise<string[]> {
  const answers = await Promise.allSettled(
    nodes.map((node) => calls.call(readMountsHere, { node, name }, call)),
  );
  const remarks = answers.flatMap((answer) =>
    answer.status === "fulfilled" ? REMARKS[action](answer.value.items) : [],
  );
  return [...new Set(remarks)].slice(0, 10);
}

/** Whether a mount keeps its files when the app is deleted with its data. */
export function outlivesApp({ disk, kind, path }: AppMount, all: readonly AppMount[]): boolean {
  if (kind !== "folder") return kind !== "volume";
  const project = all.find(({ source }) => source === ".");
  return !isWithin(path ?? "", project?.path ?? "") || disk?.mountPoint !== project?.disk?.mountPoint;
}
