import { MeshError } from "@pi-controller/schema";
import { runningOperation } from "../deploy/app-operations.ts";
import type { StepInput } from "../step-inputs.ts";
import type { NodeComponents } from "./components.ts";
import type { Supervisor } from "./supervisor.ts";

/** Deletes apps and kept data from this node, at a user's request. */
export class Removal {
  readonly #components: NodeComponents;
  readonly #supervisor: Supervisor;

  constructor(components: NodeComponents, supervisor: Supervisor) {
    this.#components = components;
    this.#supervisor = supervisor;
  }

  /** Call it inside `LocalApps.exclusively`. */
  async remove({ deleteData, name, record }: StepInput<"apps.remove">): Promise<void> {
    const { nodes, registry } = this.#components;
    // The step's signer may have no other right than to delete this app.
    if (record.name !== name || record.state !== "deleted")
      throw new MeshError("INVALID_ARGUMENT", `The step's record is no deletion of app ${name}`);
    await registry.publish(record);
    if (registry.get(name)?.state !== "deleted")
      throw new MeshError("ABORTED", `App ${name} was deployed again meanwhile`);
    if (!record.instances.some(({ node }) => node === nodes.self)) return;
    await this.#supervisor.enforce(name, ({ containers }) => containers.length > 0);
    if (deleteData) await this.#erase(name);
  }

  /** @throws MeshError NOT_FOUND; ABORTED while an operation is changing the app */
  async discard(id: string): Promise<null> {
    const { apps, root, tasks } = this.#components;
    const kept = await root.listKeptAppData();
    const app =
      kept.find((each) => each.id === id)?.app ??
      apps.all().find(([, each]) => each.fenced?.copy === id)?.[0];
    if (app === undefined) throw new MeshError("NOT_FOUND", `This node has no kept data ${id}`);
    const requireIdle = (): void => {
      // A move that has taken the app from here may still give it back.
      if (apps.get(app).change !== undefined || runningOperation(this.#components, app) !== undefined)
        throw new MeshError("ABORTED", `An operation is changing app ${app}`);
    };
    requireIdle();
    await apps.exclusively(app, async () => {
      requireIdle();
      const { current, fenced, previous } = apps.get(app);
      if (fenced?.copy !== id) {
        await tasks.run({ kind: "discard", app, kept: id });
        // Nothing else needs the files that a failed move has left.
        if (current === undefined && previous?.kept === id) await apps.update(app, { previous: undefined });
        return;
      }
      if (!kept.some((each) => each.app === app)) return this.#erase(app);
      // The other kept data is in the same folder, and needs the app's files for a restore.
      const others = kept.filter((each) => each.app === app).map((each) => each.id);
      throw new MeshError(
        "FAILED_PRECONDITION",
        `First discard the other kept data of app ${app}: ${others.join(", ")}`,
      );
    });
    return null;
  }

  async #erase(app: string): Promise<void> {
    const { apps, backups, tasks } = this.#components;
    await tasks.run({ kind: "remove", app, deleteData: true });
    await backups.setRepository(app, undefined);
    await apps.update(app, null);
  }
}
