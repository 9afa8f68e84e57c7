import type { DoctorPorts, InterfacesPorts } from "@pi-controller/machine";
import { machineActions } from "@pi-controller/machine/root";
import { showPins } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { Member } from "../member/feature-context.ts";

export function interfacesPorts({ network, procedures }: Member): InterfacesPorts {
  return {
    async reservedPins(context) {
      const { header } = await procedures.call(showPins, { id: network.self }, context);
      return header.flatMap(({ bus, gpio, reservation }) =>
        gpio === null || reservation === null || bus !== null ? [] : [gpio],
      );
    },
  };
}

/** Their code is loaded on first use. */
export function doctorPorts(member: Member): DoctorPorts {
  const { config, host, network, nodes, procedures } = member;
  const { clock } = member.component("peer");
  return {
    async machine() {
      const { examinedMachine } = await import("../doctor/examined-machine.ts");
      const { board, machines, metrics } = nodes.get(network.self).value;
      if (!board) throw new MeshError("UNAVAILABLE", "This node has not detected its board yet");
      const { port, meshPort } = member.ports();
      return examinedMachine(config, {
        board,
        sample: metrics.value,
        nowMs: clock.now(),
        host: host.rootClient(machineActions),
        hasRootHelper: host.hasRoot(),
        isCopied: machines !== undefined,
        isRunning: true,
        ports: [port, meshPort],
        user: undefined,
      });
    },
    async pins(context) {
      const { reservedPins } = await import("../doctor/reserved-pins.ts");
      return reservedPins({ calls: procedures, clock }, network.self, context);
    },
  };
}
