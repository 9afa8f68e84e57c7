import "./restoring.ts";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest, savedBy, TestMesh } from "@pi-controller/feature/testing";
import type { RootClientFactory } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { confirmFirewall, tryFirewall } from "./contract/index.ts";
import type { FirewallRules, FirewallTrial } from "./contract/rules.ts";
import { firewallFeature } from "./feature.ts";
import { manifest } from "./manifest.ts";
import type { UsedNetwork } from "./rules.ts";

const [OLD, NEW, OTHER] = ["node-id-old", "node-id-new", "node-id-other"];

class Machine {
  page: UsedNetwork["page"] = { port: 8_080, from: null };
  sshPort = 22;
  trial: FirewallTrial | undefined;
  kept: FirewallRules | null = null;
  readonly root = {
    firewall: async () => ({ kept: this.kept, trying: this.trial?.id ?? null }),
    listeningTcpPorts: async () => [this.sshPort],
    tryFirewall: async (trial: FirewallTrial) => void Object.assign(this, { trial }),
    keepFirewall: async () => void Object.assign(this, { kept: this.trial?.rules, trial: undefined }),
    changeFirewall: async (kept: FirewallRules) => void Object.assign(this, { kept }),
  };
  readonly host = { listeners: async () => [{ program: "sshd", protocol: "tcp", port: this.sshPort }] };
}

/** The node `old` has the firewall on with 443/tcp, and is off while the backup is made. */
async function afterBackup() {
  const machines: Record<string, Machine> = { [OLD]: new Machine(), [OTHER]: new Machine() };
  const fresh = (machines[NEW] = new Machine());
  const network = { isReachable: true };
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const machine = machines[context.nodes.self] as Machine;
      const components = {
        ...context,
        host: machine.host as never,
        rootClient: (() => machine.root) as unknown as RootClientFactory,
        roster: { apiOf: () => ({ apiUrls: ["https://pi.invalid"] }) } as never,
        isReady: async () => network.isReachable,
      };
      const ownPorts = () => ({ mdns: true, meshPort: 4_101, page: machine.page });
      return {
        firewall: firewallFeature(components, {
          ownPorts,
          clusterPlace: () => undefined,
          addressPeers: () => [],
        }),
      };
    },
  });
  await mesh.add("other", "old", "new");
  async function turnOn(node: string, ports: string[]): Promise<void> {
    await mesh.call(tryFirewall, { nodes: [node], ports });
    await mesh.call(confirmFirewall, { nodes: [node] });
  }
  await turnOn(OLD, ["443/tcp"]);
  mesh.powerOff(OLD);
  const part = (at: string) => mesh.peer(at).features.firewall.backupParts?.[0] as Required<BackupPart>;
  const saved = await savedBy(part(OTHER));
  async function compare(at: string, request: Partial<PartRestoreRequest> = {}) {
    const caller = { calls: mesh.peer(at).dispatcher, context: mesh.caller({ at }) };
    return (await part(at).compare(saved, restoreRequest(caller, { old: NEW }, request))).differences;
  }
  const restore = async (at: string, request?: Partial<PartRestoreRequest>) =>
    mesh.run(applyAll(await compare(at, request)));
  return { compare, fresh, network, restore, turnOn };
}

it.each([
  ["another node", OTHER],
  ["the node itself", NEW],
])("opens the new machine's own web and SSH ports when %s restores a firewall", async (_, at) => {
  const { compare, fresh, restore } = await afterBackup();
  Object.assign(fresh, { page: { port: 9_000, from: null }, sshPort: 2_222 });
  await restore(at);
  const open = fresh.kept?.openings.map(({ ports }) => ports?.[0]);
  expect(open).toEqual([9_000, 4_101, 5_353, 22, 2_222, 443]);
  expect(await compare(at)).toEqual([]);
});

it("does not keep rules under which the node's web UI no longer answers", async () => {
  const { fresh, network, restore } = await afterBackup();
  network.isReachable = false;
  await expect(restore(OTHER)).rejects.toThrow("Could not open a new connection");
  expect(fresh.kept).toBeNull();
});

it("leaves the firewall to the owner if the restoring node is reached only through a proxy", async () => {
  const { compare, fresh } = await afterBackup();
  fresh.page = null;
  expect(await compare(NEW)).toMatchObject([{ problem: expect.stringMatching(/proxy.*443\/tcp$/) }]);
});

it("keeps the ports that were opened on a replacement node", async () => {
  const { fresh, restore, turnOn } = await afterBackup();
  await turnOn(NEW, ["51820/udp"]);
  await restore(OTHER, { occasion: "replacement" });
  expect(fresh.kept?.settings.ports).toEqual(["51820/udp", "443/tcp"]);
});
