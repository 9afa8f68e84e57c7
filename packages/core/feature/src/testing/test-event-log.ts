import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import type { MeshEvent } from "@pi-controller/schema";
import type { EventLog, LoggedEvent } from "@pi-controller/telemetry";

/** The events that one run of a peer has emitted or received, in memory. */
export class TestEventLog implements Pick<EventLog, "append" | "observe"> {
  readonly events: MeshEvent[] = [];
  readonly #listeners: Emitter<LoggedEvent>;
  readonly #signal: AbortSignal;

  /** @param signal closes the log */
  constructor(logger: Logger, signal: AbortSignal) {
    this.#listeners = new Emitter((error) => logger.error({ error }, "An event listener failed"));
    this.#signal = signal;
  }

  append(event: MeshEvent): void {
    if (this.#signal.aborted) return;
    const sequence = this.events.push(event);
    // As with the real log, no listener runs inside `emit`.
    queueMicrotask(() => this.#listeners.emit({ sequence, event }));
  }

  observe(listener: (logged: LoggedEvent) => void): Unsubscribe {
    return this.#listeners.on(listener);
  }
}
