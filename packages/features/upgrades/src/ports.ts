import type { KnownNodes } from "@pi-controller/feature";
import type { SourceFile } from "@pi-controller/hosts";
import type { PackageFacts } from "@pi-controller/hosts/package";

/** Whether any other node is alive. */
export function hasLivePeer(nodes: KnownNodes): boolean {
  return nodes.all().some((node) => node !== nodes.self && nodes.isAlive(node));
}

/** Port: whether this peer works, as seen from outside. */
export interface PeerHealthPort {
  /** Calls this node's API as a client would. */
  apiAnswers(): Promise<boolean>;
  /** Whether documents have been exchanged with another node since the start, and whether they can be written to disk. */
  isInSync(): boolean;
  isWriting(): boolean;
}

/** Port: our own Debian package. */
export interface OwnPackages {
  /** Reads a package's metadata. @throws MeshError INVALID_ARGUMENT, saying what the file is, if it is not our package */
  read(path: string): Promise<PackageFacts>;
  /** Builds a package from this machine's installation. @throws MeshError FAILED_PRECONDITION if it was not installed from one */
  installed(): Promise<SourceFile>;
}
