import type { KnownNodes } from "@pi-controller/feature";
import type { SourceFile } from "@pi-controller/hosts";
import type { PackageFacts } from "@pi-controller/hosts/package";

/** Whether another node is in reach. */
export function hasCompany(nodes: KnownNodes): boolean {
  return nodes.all().some((node) => node !== nodes.self && nodes.isAlive(node));
}

/** Port: whether this peer does its work, as others see it. */
export interface PeerHealthPort {
  /** Asks this node's API as a program would. */
  apiAnswers(): Promise<boolean>;
  /** Whether documents were exchanged with another node since the start, and are written to the disk. */
  isInSync(): boolean;
  isWriting(): boolean;
}

/** Port: our own Debian package. */
export interface OwnPackages {
  /** What a file says of itself. @throws MeshError INVALID_ARGUMENT that says what it is, when it is none of ours */
  read(path: string): Promise<PackageFacts>;
  /** Makes one of what is installed on this machine. @throws MeshError FAILED_PRECONDITION when the peer does not come from one */
  installed(): Promise<SourceFile>;
}
