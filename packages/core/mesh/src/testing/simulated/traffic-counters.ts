export type PacketKind = "request" | "answer" | "gossip" | "control";

/** Counters for one kind of message. */
export interface Tally {
  messages: number;
  bytes: number;
}

/** Traffic in one direction. */
export class Traffic {
  readonly total: Tally = { messages: 0, bytes: 0 };
  /** By method. */
  readonly requests = new Map<string, Tally>();
  /** By method of the request. */
  readonly answers = new Map<string, Tally>();
  /** By topic, including duplicates. */
  readonly gossip = new Map<string, Tally>();
  /** By operation, such as connecting, closing or cancelling. */
  readonly control = new Map<string, Tally>();

  add(kind: PacketKind, name: string, bytes: number): void {
    this.total.messages++;
    this.total.bytes += bytes;
    const tallies = this.#of(kind);
    const tally = tallies.get(name);
    if (tally === undefined) tallies.set(name, { messages: 1, bytes });
    else {
      tally.messages++;
      tally.bytes += bytes;
    }
  }

  #of(kind: PacketKind): Map<string, Tally> {
    switch (kind) {
      case "request":
        return this.requests;
      case "answer":
        return this.answers;
      case "gossip":
        return this.gossip;
      case "control":
        return this.control;
    }
  }
}

/** One machine's lifetime traffic and connection counters. */
export class MachineCounters {
  readonly sent = new Traffic();
  readonly received = new Traffic();
  connectionsOpened = 0;
  connectionsOpen = 0;
  connectionsPeak = 0;
  /** The most messages and timers that were ever queued for a paused process. */
  backlogPeak = 0;

  connectionOpened(): void {
    this.connectionsOpened++;
    this.connectionsOpen++;
    if (this.connectionsOpen > this.connectionsPeak) this.connectionsPeak = this.connectionsOpen;
  }

  connectionClosed(): void {
    this.connectionsOpen--;
  }
}
