import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { authorize } from "@pi-controller/access";
import { manifests } from "@pi-controller/catalog/manifests";
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import { openPinHardware, type PinHardware, type PinHardwareOptions } from "@pi-controller/hardware";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { AgreedSettings, createPinOwner, type PinOwner, StoredAtStart } from "@pi-controller/pins";
import { signatures, testLimits } from "@pi-controller/pins/testing";
import type { CallOrigin } from "@pi-controller/procedures";
import { silentLogger, systemClock, systemRandom, unsyncedPageFile } from "@pi-controller/runtime";
import { accessModelOf, type Board } from "@pi-controller/schema";
import { machineTime } from "../../../peer/src/machine/machine-time.ts";
import { sealOf } from "../../../peer/src/member/own-seal.ts";
import { newNetwork, startPeer } from "../document/peers.ts";
import type { Times } from "./shared-time.ts";

export interface BenchOwner {
  readonly owner: PinOwner;
  readonly hardware: PinHardware;
  readonly context: CallOrigin;
  stop(): Promise<void>;
}

const NODE = "bench-node-0001";
const USER = {
  userName: "bench",
  rules: accessModelOf(Object.values(manifests)).builtInRoles.operator.rules,
};

/** A pin owner set up as in a peer: LevelDB with synced writes, and the board's driver. */
export async function benchOwner(
  board: Board,
  driver: PinHardwareOptions["driver"],
  options: { readonly times?: Times | undefined } = {},
): Promise<BenchOwner> {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-owner-"));
  const peer = await startPeer(newNetwork(), NODE, join(directory, "documents"));
  const { clock, machineTime: time } = options.times ?? { clock: systemClock(), machineTime: machineTime() };
  const common = { clock, random: systemRandom(), logger: silentLogger };
  const hardware = openPinHardware(common, board, {
    driver,
    chip: "",
    pigpiodAddress: "127.0.0.1:1",
    simulationFile: join(directory, "simulated-pins"),
  });
  const signal = new AbortController().signal;
  await hardware.start(signal);
  const seal = sealOf({ raw: randomBytes(64) });
  const evidence = { verifyIntent: () => Promise.reject(new Error("Nobody writes for later here")) };
  const settings = new AgreedSettings(
    {
      ...common,
      mesh: peer.documents.mesh,
      own: peer.documents.own,
      seal,
      signatures: { problemOf: async () => "invalid" },
      trust: { view: {}, observe: () => () => {} },
      calls: { call: () => Promise.reject(new Error("The benchmark has no procedures")) },
      signer: simulatedSigner(NODE),
      isMember: () => true,
      otherDocuments: () => [],
    },
    { self: NODE },
  );
  const service = createPinOwner(
    {
      ...common,
      hardware,
      own: peer.documents.own,
      seal,
      stored: new StoredAtStart({ own: peer.documents.own, seal }),
      wasLost: () => false,
      mesh: peer.documents.mesh,
      otherNodes: () => [],
      events: { emit: () => {} },
      evidence,
      settings,
      pinLimits: testLimits(
        { ...common, documents: peer.documents, ownEdits: new MemoryEdits(), settings, signatures },
        NODE,
      ),
      knowsUser: () => undefined,
      machineTime: time,
      alarms: async () => [],
      saveBootEpoch: async () => {},
      leasePage: unsyncedPageFile({ path: join(directory, "gpio-leases") }),
      trustedNow: () => clock.now(),
    },
    { node: NODE, bootEpoch: 1 },
  );
  await service.start(signal);
  return {
    owner: service.owner,
    hardware,
    context: {
      requester: {
        userName: USER.userName,
        userId: "bench-user",
        refusal: (access) => authorize(USER, access),
      },
      correlationId: "bench",
      idempotencyKey: undefined,
    },
    async stop() {
      await service.stop();
      await hardware.stop();
      await peer.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
