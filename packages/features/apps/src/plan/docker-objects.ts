// Checks the app's containers, volumes and networks against those that the node has.
import { BlockList, isIPv4 } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { type ComposeApp, type Finding, type NodeFacts, refusal } from "./facts.ts";

/** Refuses names that belong to something else, because Compose would take it over or fail halfway. */
export function* checkNames({ name: app, config }: ComposeApp, node: NodeFacts): Generator<Finding> {
  if (node.containers.some((container) => container.project === app && container.app !== app))
    yield refusal(
      "name",
      `${node.name} already has a Compose project named ${app} that is not an app. Choose another name, or take it over with its data: pictl apps adopt ${app} ${node.name}`,
    );
  for (const { name, container_name: wanted, network_mode, volumes_from, pid, ipc } of config.services) {
    const holder = node.containers.find(
      (container) => container.name === wanted && container.project !== app,
    );
    if (holder !== undefined) {
      const owner = holder.app === null ? "another container" : `the app ${holder.app}`;
      yield refusal("name", `${name} has the container_name ${wanted}, which ${owner} uses on ${node.name}.`);
    }
    for (const source of [network_mode, pid, ipc, ...volumes_from]) {
      const [, other] = /^container:([^:]+)/.exec(source) ?? [];
      const exists =
        node.containers.some((container) => container.name === other) ||
        config.services.some((service) => service.container_name === other);
      if (other !== undefined && !exists)
        yield refusal("node", `${name} needs the container ${other}, which ${node.name} does not have.`);
    }
  }
  for (const kind of ["volume", "network"] as const) {
    for (const { name, external } of Object.values(config[`${kind}s`])) {
      if (external && !node[`${kind}s`].includes(name))
        yield refusal(
          "node",
          `The external ${kind} ${name} does not exist on ${node.name}. Remove "external", or run there: docker ${kind} create ${name}`,
        );
      // Restoring or deleting the app's data would overwrite someone else's.
      if (kind === "volume" && !external && node.foreignVolumes.includes(name))
        yield refusal(
          "name",
          `The volume ${name} on ${node.name} does not belong to this app. Rename it in the file, or share it with "external: true".`,
        );
    }
  }
}

/** Refuses new options for an existing volume. Compose would ignore them, and the data would not be where the file says. */
export function* checkVolumeChanges(
  { config }: ComposeApp,
  previous: ComposeApp,
  node: NodeFacts,
): Generator<Finding> {
  for (const [key, { driver, driver_opts: options, external, name }] of Object.entries(config.volumes)) {
    const old = Object.values(previous.config.volumes).find((volume) => volume.name === name);
    if (old === undefined || old.external || external || !node.volumes.includes(name)) continue;
    if (!isDeepStrictEqual([driver || "local", options], [old.driver || "local", old.driver_opts]))
      yield refusal(
        "file",
        `Docker cannot change the driver or driver_opts of the existing volume ${key}. Give the volume another name, and copy any data that you need.`,
      );
  }
}

/** Refuses a bridge network that would cut the node off from its LAN or cluster. */
export function* checkSubnets({ config }: ComposeApp, node: NodeFacts): Generator<Finding> {
  for (const [name, { driver, external, ipam }] of Object.entries(config.networks)) {
    // macvlan and ipvlan networks are meant to be part of the LAN.
    if (external || !["", "bridge"].includes(driver)) continue;
    for (const { subnet } of ipam.config) {
      const route = node.routes.find((other) => contains(other, subnet) || contains(subnet, other));
      if (route !== undefined)
        yield refusal(
          "node",
          `The network ${name} has the subnet ${subnet}, which overlaps ${route} on ${node.name}. Choose another subnet, or leave it out.`,
        );
    }
  }
}

/** Whether an IPv4 network, other than the default route, contains the first address of another. */
function contains(outer: string, inner: string): boolean {
  const [base = "", bits = "32"] = outer.split("/");
  const [address = ""] = inner.split("/");
  if (!isIPv4(base) || !isIPv4(address) || inner.endsWith("/0") || !/^(?:[1-9]|[12]\d|3[0-2])$/.test(bits))
    return false;
  const network = new BlockList();
  network.addSubnet(base, Number(bits));
  return network.check(address);
}
