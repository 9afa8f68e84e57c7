import type { World } from "../world/world.ts";

/** The activity of users and programs in a mesh during faults. */
export interface Workload {
  readonly name: string;
  /** Starts generating work, on the world's clock. */
  begin(world: World): void;
  /** Stops generating work. Work in progress continues. */
  end(): void;
}
