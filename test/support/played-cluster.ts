// Shorthands for tests of one cluster, named "home", in a `PlayedMesh`.
import { type ClusterView, createCluster, getCluster, removeClusterNode } from "@pi-controller/clusters";
import { startAll, stopAll } from "@pi-controller/runtime";
import type { PlayedMesh } from "./played-mesh.ts";

export const HOME = { id: "home" } as const;

export interface Roles {
  readonly servers?: readonly string[];
  readonly agents?: readonly string[];
}

/** @returns the `nodes` of a request, for machines by their names */
export function nodesOf(mesh: PlayedMesh, { servers = [], agents = [] }: Roles) {
  return [
    ...servers.map((name) => ({ node: mesh.machine(name).node, role: "server" as const })),
    ...agents.map((name) => ({ node: mesh.machine(name).node, role: "agent" as const })),
  ];
}

export async function createHome(mesh: PlayedMesh, roles: Roles, version?: string): Promise<void> {
  await mesh.ended(await mesh.call(createCluster, { ...HOME, nodes: nodesOf(mesh, roles), version }));
}

export async function removeFromHome(mesh: PlayedMesh, name: string): Promise<void> {
  await mesh.ended(await mesh.call(removeClusterNode, { ...HOME, node: mesh.machine(name).node }));
}

export function viewHome(mesh: PlayedMesh): Promise<ClusterView> {
  return mesh.call(getCluster, HOME);
}

/** @returns a line for each node, as `pi-a ready` */
export async function nodeStates(mesh: PlayedMesh): Promise<string[]> {
  return (await viewHome(mesh)).nodes.map(({ name, state }) => `${name} ${state}`);
}

/** Stops a machine's peer. Its K3s runs on. */
export async function stopPeer(mesh: PlayedMesh, name: string): Promise<void> {
  const { clusters, node } = mesh.machine(name);
  mesh.away.add(node);
  await stopAll(clusters.services);
}

export async function startPeer(mesh: PlayedMesh, name: string): Promise<void> {
  const { clusters, node } = mesh.machine(name);
  mesh.away.delete(node);
  await startAll(clusters.services, new AbortController().signal);
}

/** A peer does its upkeep when it starts, so this spares a test the minutes until the next time. */
export async function restartPeer(mesh: PlayedMesh, name: string): Promise<void> {
  await stopPeer(mesh, name);
  await startPeer(mesh, name);
}
