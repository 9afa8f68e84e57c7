import { createDevice, type DeviceSettings, updateDevice } from "@pi-controller/devices/contract";
import { contextOf } from "@pi-controller/pins/testing";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { World } from "../world/world.ts";
import type { WatchedNode } from "./watched-node.ts";

/** A process that was killed never answers. */
const GIVE_UP_MS = 12_000;

type Target = Pick<WatchedNode, "directory" | "isReady" | "machine">;

/** Sends requests to one node. */
export class NodeClient {
  readonly #world: World;
  readonly #node: Target;

  constructor(world: World, node: Target) {
    this.#world = world;
    this.#node = node;
  }

  /** @returns whether it succeeded */
  async call<Input extends z.ZodObject>(
    procedure: ProcedureDefinition<Input>,
    input: z.input<Input>,
    user = "ada",
  ): Promise<boolean> {
    const { clock, trace } = this.#world;
    const { isRunning, name, peer } = this.#node.machine;
    if (!isRunning || peer === undefined) return false;
    const answered = peer.core.procedures.call(procedure, input, contextOf(user)).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof MeshError) || error.code === "INTERNAL") throw error;
        trace.add(clock.monotonic(), `${name} refuses ${procedure.name}: ${error.message}`);
        return false;
      },
    );
    return Promise.race([answered, sleep(clock, GIVE_UP_MS).then(() => false)]);
  }

  /** Replaces or creates a device. @returns whether it succeeded */
  async saveDevice(name: string, settings: DeviceSettings): Promise<boolean> {
    const { directory, machine } = this.#node;
    const given = JSON.parse(JSON.stringify(settings)) as DeviceSettings;
    if (
      directory?.get(name) !== undefined &&
      (await this.call(updateDevice, { name, replace: true, ...given }))
    )
      return true;
    // After an old card, a device can be listed and yet have to be created.
    return this.#node.isReady && this.call(createDevice, { name, node: machine.id, ...given });
  }
}
