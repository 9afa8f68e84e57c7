// A call to a network share whose server is gone cannot be cancelled, and occupies a thread of libuv's pool until the server is
// back. Pins, logins and storage use the same pool, so a drive gets one call at a time, and none while that call is late.
import { SerialQueue, systemClock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { shareOf } from "./drive.ts";

/** Enough for a sleeping NAS to spin up its disks. */
const ANSWER_WITHIN_MS = 60_000;
/** 50 kB/s, for a share at the other end of a slow uplink. */
const SLOWEST_BYTES_PER_MS = 50;

/** Shared by the whole process, as the pool is. */
const queues = new Map<string, DriveQueue>();

/** All folders on one network share have the same queue. Any other folder has its own. */
export async function driveQueueOf(folder: string): Promise<DriveQueue> {
  const place = (await shareOf(folder)) ?? folder;
  const queue = queues.get(place) ?? new DriveQueue(place);
  queues.set(place, queue);
  return queue;
}

export class DriveQueue {
  readonly #place: string;
  readonly #queue = new SerialQueue();
  /** Stays set after a deadline, until the late call returns. */
  #isOccupied = false;

  constructor(place: string) {
    this.#place = place;
  }

  /**
   * @param bytes how much the work reads or writes, which extends its deadline
   * @throws MeshError UNAVAILABLE at the deadline, and at once while earlier work hangs; the work's own errors
   */
  run<T>(work: () => Promise<T>, bytes = 0): Promise<T> {
    const deadlineMs = ANSWER_WITHIN_MS + bytes / SLOWEST_BYTES_PER_MS;
    return this.#queue.run(async () => {
      if (this.#isOccupied) throw this.#notResponding();
      const late = Promise.withResolvers<never>();
      const timer = systemClock().setTimer(() => late.reject(this.#notResponding()), deadlineMs);
      return Promise.race([this.#occupy(work), late.promise]).finally(() => timer.cancel());
    });
  }

  async #occupy<T>(work: () => Promise<T>): Promise<T> {
    this.#isOccupied = true;
    try {
      return await work();
    } finally {
      this.#isOccupied = false;
    }
  }

  #notResponding(): MeshError {
    return new MeshError(
      "UNAVAILABLE",
      `The drive or network share that holds ${this.#place} is not responding`,
    );
  }
}
