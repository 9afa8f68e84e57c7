import { AddressBook } from "@pi-controller/mesh";
import type { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type Random, type Service, silentLogger } from "@pi-controller/runtime";
import { testCost } from "@pi-controller/trust/testing";
import { UnclaimedNode } from "@pi-controller/trust/unclaimed-node";
import type { LocalNetwork } from "./local-network.ts";
import { BUILD_MS, type MachineParts, NAME } from "./machine-parts.ts";
import type { SimulatedApis } from "./simulated-apis.ts";

export interface UnclaimedContext {
  readonly hub: SimulatedNetwork;
  readonly random: Random;
  readonly localNetwork: LocalNetwork;
  readonly apis: SimulatedApis;
}

interface UnclaimedMachine extends MachineParts {
  /** The process that runs on it now. */
  readonly unclaimed: { readonly node: UnclaimedNode } | undefined;
}

export type RunningUnclaimed = ReturnType<typeof composeUnclaimed>;

/** A peer that belongs to no mesh, as it ships but for its set-up page, on a simulated machine. */
export function composeUnclaimed(machine: UnclaimedMachine, context: UnclaimedContext) {
  const { apis, hub, localNetwork, random } = context;
  const { card, id, node, trustDisk } = machine;
  const { network, clock } = hub.createPeer(id, {
    addressBook: new AddressBook(),
    logger: silentLogger,
    clock: machine.clock,
  });
  let silence: ((isGoodbye: boolean) => void) | undefined;
  const { joinToken } = card;
  const unclaimed: UnclaimedNode = new UnclaimedNode(
    {
      network,
      nodeKey: node.key,
      clock,
      logger: silentLogger,
      random,
      secrets: { setupCode: card.setupCode, joinToken },
      announcer: {
        announce: (addresses) => {
          silence?.(false);
          const token = joinToken === undefined ? {} : { joinToken: joinToken.id };
          silence = localNetwork.announce({ peer: id, addresses, name: NAME, ...token });
        },
      },
      sendJoinRequest: (origin, knock) =>
        apis.ask(machine, origin, (enrolment, address) => enrolment.knock(knock, { address })),
      lockOuts: {
        load: async () => card.lockOuts,
        save: async (lockOuts) => void (card.lockOuts = lockOuts),
      },
      forgetSecrets: async () => void (card.joinToken = undefined),
      hasher: { cost: testCost, derive: () => Promise.reject(new Error("Nobody makes a mesh here")) },
      createRoot: () => Promise.reject(new Error("Nobody makes a mesh here")),
      store: async (meshId, envelopes) => {
        if (machine.unclaimed?.node === unclaimed) await trustDisk.create(meshId, envelopes).close();
      },
    },
    {
      dataDirectory: "/dev/null",
      name: NAME,
      board: "Raspberry Pi 4 Model B",
      buildDateMs: BUILD_MS,
      joinOrigins: card.joinOrigins,
    },
  );
  const services: readonly Service[] = [network, unclaimed];
  return {
    node: unclaimed,
    services,
    network,
    /** Stops announcing, with a goodbye if the process exits cleanly. */
    silence: (isGoodbye: boolean) => silence?.(isGoodbye),
  };
}
