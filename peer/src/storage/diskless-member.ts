import { repeat } from "@pi-controller/runtime";
import type { StorageProblem } from "@pi-controller/schema";
import { TrustStore } from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { StageContext } from "../context.ts";
import { createMemberStage } from "../member/stage.ts";
import type { Stage, StageEnd } from "../stage.ts";
import { diskError, diskProblem } from "./disk-problem.ts";
import { memoryDirectory } from "./memory-directory.ts";

const LOOK_EVERY_MS = 5_000;

/**
 * A member that starts although its disk cannot be written: on a copy of its data in memory. It looks after its pins, is
 * seen by others, and refuses whatever would have to last. Ends when the disk can be written again.
 *
 * @param problem of the disk
 * @throws MeshError that says what is wrong with the disk, for a node that belongs to no mesh: it has no pins to look after, and could not become a member
 */
export async function createDisklessMember(
  config: Config,
  context: StageContext,
  problem: StorageProblem,
): Promise<Stage> {
  const logger = context.log.component("peer");
  const refusal = diskError(problem, config.dataDir);
  const memory = await memoryDirectory(config.dataDir);
  const store = TrustStore.open(memory.path, refusal);
  if (store === undefined) {
    await memory.close();
    throw refusal;
  }
  logger.error(
    {},
    `${refusal.message}. Until then this peer stores nothing, and refuses what would have to last`,
  );
  const member = await createMemberStage({ ...config, dataDir: memory.path }, store, context, {
    problem,
    refusal,
  });
  const back = Promise.withResolvers<StageEnd>();
  const timer = repeat(
    context.clock,
    LOOK_EVERY_MS,
    async () => {
      if ((await diskProblem(config.dataDir)) !== undefined) return;
      logger.info({}, "The disk can be written again: this peer goes on as usual");
      back.resolve({ kind: "again" });
    },
    (error) => logger.debug({ error }, "Nobody knows how the disk is"),
  );
  return {
    start: (signal) => member.start(signal),
    url: () => member.url(),
    ports: () => member.ports(),
    ended: Promise.race([member.ended, back.promise]),
    async stop() {
      timer.cancel();
      await member.stop();
      await memory.close();
    },
  };
}
