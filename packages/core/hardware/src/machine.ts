import type { Board, MetricsSample } from "@pi-controller/schema";

/** Write counters and health of the disk that holds the root file system. */
export interface DiskCounters {
  readonly disk: Board["storage"][number];
  readonly uptimeSeconds: number;
  readonly writtenBytes: number;
  /** Bytes written by the running K3s and its pods; null if the kernel does not count them. */
  readonly k3sBytes: number | null;
  /** Bytes written by this process since it started; null if the kernel does not count them. */
  readonly peerBytes: number | null;
  readonly peerSeconds: number;
  /** Bytes written since the disk's file systems were created; null if they do not count them. */
  readonly lifetimeBytes: number | null;
  /** See `NodeWear`. */
  readonly usedPercent: number | null;
  /** Whether most of the spare blocks are used up. */
  readonly lacksSpares: boolean;
}

/** Port: the machine that this peer runs on. */
export interface Machine {
  /** Detects the board. A missing file or failing sensor leaves a field empty, and never throws. */
  detect(): Promise<Board>;
  /**
   * Measures once. A sensor that is missing or fails gives null. CPU usage is the average since the call
   * before, and null on the first call.
   */
  sample(): Promise<MetricsSample>;
  /** Reads the disk's counters; null if the disk is unknown or unreadable. */
  diskCounters(): Promise<DiskCounters | null>;
  /** The serial number of the card or disk that holds a directory; null if there is none, or it is unreadable. */
  diskSerial(directory: string): Promise<string | null>;
}
