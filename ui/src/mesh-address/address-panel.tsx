import type { MeshAddress } from "@pi-controller/mesh-address/contract";
import * as contract from "@pi-controller/mesh-address/contract";
import { List } from "../components/panel.tsx";
import type { Resource } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { useNameOf } from "../session/session-context.ts";

const virtualAddress: Resource<MeshAddress> = {
  noun: "virtual address",
  contract,
  get: contract.getMeshAddress,
  save: contract.setMeshAddress,
  remove: contract.removeMeshAddress,
  // The peer probes the address for two seconds, and then starts the root helper.
  timeoutMs: 20_000,
  words: { add: "Set address", edit: "Change address", remove: "Remove address" },
  fields: {
    address: {
      hint: "An unused address on your network, outside the router’s DHCP range, such as 192.168.1.50. Each node needs keepalived: sudo apt install keepalived",
    },
  },
  useRemoval: () => ({ fields: <p>Bookmarks and programs that use it stop working.</p> }),
};

export function AddressPanel() {
  const nameOf = useNameOf();
  return (
    <SettingSection
      resource={virtualAddress}
      title="Virtual address"
      lead="One node holds the address, and another takes over if it fails."
      manual="guides/names#a-virtual-address"
      isSet={({ address }) => address !== null}
    >
      {({ address, nodes }) => (
        <>
          <code>{address}</code>
          <List look="bullets" items={nodes.map((node) => nodeText(nameOf(node.id), node))} />
        </>
      )}
    </SettingSection>
  );
}

const states = {
  "has-it": "active",
  ready: "standby",
  off: "not participating",
  unknown: "unknown",
};

function nodeText(name: string, { problem, simulated, state }: MeshAddress["nodes"][number]): string {
  return `${name}${simulated ? " (simulated)" : ""}: ${states[state]}${problem === null ? "" : `. ${problem}`}`;
}
