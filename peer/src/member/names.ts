import { machineNamesWatch } from "@pi-controller/hardware/names";
import type { NodeUseCases, Roster } from "@pi-controller/roster";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type NodeNames, namesOfNode } from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { Component } from "../context.ts";
import { reachableNames } from "../network/reachable-names.ts";
import type { SecurityPorts } from "./feature-ports.ts";

export interface MemberNamesComponents {
  readonly component: Component;
  readonly nodes: Pick<NodeUseCases, "observe">;
  readonly roster: Pick<Roster, "nameOf">;
  /** Called only after the member is assembled. */
  readonly featurePorts: () => Pick<SecurityPorts, "reservedHostNames" | "sharedAddresses">;
}

/** The names and addresses under which a member is reached. */
export interface MemberNames extends NodeNames {
  /** Keeps the machine's host names and addresses up to date. */
  readonly watch: Service;
  /** The machine's own and the configured host names. */
  readonly reachableDnsNames: () => readonly string[];
  /** The addresses at which other machines reach the API, so not those of container bridges. */
  readonly outerAddresses: () => readonly string[];
  /** Virtual IP addresses that any member may hold. */
  readonly sharedAddresses: () => readonly string[];
  /** The host names of apps. */
  readonly reservedHostNames: () => readonly string[];
}

export function createMemberNames(
  config: Config,
  components: MemberNamesComponents,
  self: NodeId,
): MemberNames {
  const { component, featurePorts, nodes, roster } = components;
  const watch = machineNamesWatch(component("network"));
  const reachable = () => reachableNames(config, watch.current());
  const sharedAddresses = () => featurePorts().sharedAddresses();
  const nodeName = () => roster.nameOf(self) ?? config.name;
  return {
    watch,
    nodeName,
    sharedAddresses,
    reservedHostNames: () => featurePorts().reservedHostNames(),
    reachableDnsNames: () => reachable().dnsNames,
    outerAddresses: () => [
      ...sharedAddresses(),
      ...reachableNames(config, { ...watch.current(), innerAddresses: [] }).ipAddresses,
    ],
    certificateNames() {
      const { dnsNames, ipAddresses } = reachable();
      return namesOfNode(nodeName(), { dnsNames, ipAddresses: [...sharedAddresses(), ...ipAddresses] });
    },
    observe(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(watch.observe(listener), nodes.observe(listener));
      return () => subscriptions.end();
    },
  };
}
