import { type Documents, defineCollection } from "@pi-controller/document";
import type { Host } from "@pi-controller/hosts";
import type { Clock, Logger, Service } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { FirewallPreview, FirewallResult } from "./contract/index.ts";
import { type FirewallSettings, firewallSettingsSchema } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";
import { firewallText } from "./root/nft-rules.ts";
import { closedBy, rulesFor, type UsedNetwork } from "./rules.ts";
import { RulesFollower } from "./rules-follower.ts";

/** What a node says of its firewall, in its own document: others know it when it is off, too. */
export const firewallsCollection = defineCollection({
  name: "firewall",
  schema: z.object({
    node: nodeIdSchema,
    /** Null while it is off. */
    settings: firewallSettingsSchema.nullable(),
    obstacle: z.string().max(300).nullable(),
  }),
});

export interface OwnFirewallComponents {
  readonly host: Pick<Host, "listeners">;
  readonly root: FirewallClient;
  /** Whether this peer can have its machine changed at all. */
  readonly hasRoot: () => boolean;
  readonly documents: Pick<Documents, "own">;
  /** What this node uses now. */
  readonly network: () => UsedNetwork;
  readonly newId: () => string;
  readonly clock: Clock;
  readonly logger: Logger;
}

const NO_HELPER =
  "The firewall needs the root helper: install the Debian package of Pi-Controller there, or start pi-controller-helper.socket";

/** The firewall of this node. It follows what the node uses of the network. */
export class OwnFirewall implements Service {
  readonly name = "firewall";
  readonly #components: OwnFirewallComponents;
  readonly #self: NodeId;
  readonly #follower: RulesFollower;
  #keeping: Promise<FirewallResult["state"]> | undefined;
  /** When rules were tried last, by the monotonic clock. */
  triedMs = 0;

  constructor(components: OwnFirewallComponents, self: NodeId) {
    this.#components = components;
    this.#self = self;
    this.#follower = new RulesFollower({
      ...components,
      rules: ({ settings }) => this.#rules(settings),
      onLooked: () => this.#tell(),
    });
  }

  start(): Promise<void> {
    return this.#follower.start();
  }

  stop(): Promise<void> {
    return this.#follower.stop();
  }

  async preview(settings: FirewallSettings): Promise<FirewallPreview> {
    const listeners = await this.#follower.listeners();
    const rules = this.#rules(settings);
    return { openings: rules.openings, closes: [...closedBy(rules, listeners)], rules: firewallText(rules) };
  }

  async try(settings: FirewallSettings, withinMs: number): Promise<FirewallResult["state"]> {
    const { clock, newId, root } = this.#components;
    await this.#follower.listeners();
    await root.tryFirewall({ id: newId(), rules: this.#rules(settings), withinMs });
    this.triedMs = clock.monotonic();
    return "trying";
  }

  /** A caller that asks again, since it took too long, waits for the same result. */
  keep(): Promise<FirewallResult["state"]> {
    this.#keeping ??= this.#keep().finally(() => {
      this.#keeping = undefined;
    });
    return this.#keeping;
  }

  async #keep(): Promise<FirewallResult["state"]> {
    const { root } = this.#components;
    const { kept, trying } = await root.firewall();
    if (trying === null) {
      if (kept !== null) return "on";
      throw new MeshError("FAILED_PRECONDITION", "This node is trying no firewall, or has taken it back");
    }
    await root.keepFirewall(trying);
    await this.#tell();
    return "on";
  }

  async remove(): Promise<FirewallResult["state"]> {
    await this.#components.root.removeFirewall();
    this.#follower.forget();
    await this.#tell();
    return "off";
  }

  /** Whether rules are being tried. */
  async isTrying(): Promise<boolean> {
    return (await this.#components.root.firewall()).trying !== null;
  }

  #rules(settings: FirewallSettings) {
    return rulesFor(settings, this.#components.network(), this.#follower.sshPorts);
  }

  /** Tells the others how it is, if that has changed. */
  async #tell(): Promise<void> {
    const { documents, hasRoot, root } = this.#components;
    const { kept } = await root.firewall();
    const record = {
      node: this.#self,
      settings: kept?.settings ?? null,
      obstacle: hasRoot() ? null : NO_HELPER,
    };
    await documents.own.collection(firewallsCollection).put(this.#self, record);
  }
}
