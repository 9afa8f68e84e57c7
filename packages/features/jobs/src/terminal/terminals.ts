import { randomBytes, timingSafeEqual } from "node:crypto";
import type { MeshContext } from "@pi-controller/feature";
import type { Requester } from "@pi-controller/procedures";
import { RecentMap, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { TerminalSession, TerminalSize } from "../contract/terminal.ts";
import type { manifest } from "../manifest.ts";
import { ShellSession, type TerminalRunner } from "./shell-session.ts";
import type { Ticket } from "./ticket.ts";

export interface TerminalsComponents
  extends Pick<MeshContext<typeof manifest>, "clock" | "events" | "logger" | "nodes"> {
  readonly runner: TerminalRunner;
}

interface Entry {
  readonly userId: string | null;
  /** Known only to the client that opened it. Without it, any node that the user is logged in to could join in. */
  readonly key: string;
  readonly session: ShellSession;
}

export const MAX_TERMINALS = 4;
/** Starts the id of every run that is a terminal. */
const TERMINAL_RUN_PREFIX = "terminal-";
/** Far more than the password checks that fit into a ticket's lifetime. */
const REMEMBERED_TICKETS = 1_024;

/** The terminals on this node, and who may use them. */
export class Terminals implements Service {
  readonly name = "terminals";
  readonly #components: TerminalsComponents;
  readonly #idleLimitMs: number;
  readonly #entries = new Map<string, Entry>();
  readonly #usedTickets = new RecentMap<string, true>(REMEMBERED_TICKETS);

  constructor(components: TerminalsComponents, { idleLimitMs }: { readonly idleLimitMs: number }) {
    this.#components = components;
    this.#idleLimitMs = idleLimitMs;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    const entries = [...this.#entries.values()];
    this.#entries.clear();
    await Promise.all(entries.map(({ session }) => session.remove()));
  }

  /**
   * Starts a shell.
   *
   * @param ticket verified already
   * @throws MeshError PERMISSION_DENIED for a used ticket; RESOURCE_EXHAUSTED; and as `Runner.start`
   */
  async open(ticket: Ticket, size: TerminalSize, { userId, userName }: Requester): Promise<TerminalSession> {
    const { asRoot, container, id, node } = ticket;
    const { events, nodes } = this.#components;
    if (this.#usedTickets.get(id))
      throw new MeshError("PERMISSION_DENIED", "This terminal ticket has already been used");
    if ([...this.#entries.values()].filter(({ session }) => !session.hasEnded).length >= MAX_TERMINALS) {
      const problem = `${nodes.nameOf(node)} has reached its limit of ${MAX_TERMINALS} open terminals. Close one first`;
      throw new MeshError("RESOURCE_EXHAUSTED", problem);
    }
    const session = this.#createSession(id, userName);
    const key = randomBytes(32).toString("base64url");
    this.#usedTickets.set(id, true);
    this.#entries.set(id, { userId, key, session });
    try {
      await this.#removeLeftovers();
      await session.start(size, ticket);
    } catch (error) {
      this.#entries.delete(id);
      throw error;
    }
    // A command may contain a password.
    const place = container && { app: container.app, service: container.service };
    events.emit("jobs.terminal.opened", { node, data: { terminal: id, by: userName, asRoot, ...place } });
    return { node, id, key };
  }

  /** @throws MeshError NOT_FOUND, also for a terminal of another user or with another key */
  find({ id, key }: TerminalSession, { userId }: Requester): ShellSession {
    const entry = this.#entries.get(id);
    if (entry?.userId === userId && timingSafeEqual(Buffer.from(entry.key), Buffer.from(key))) {
      return entry.session;
    }
    throw new MeshError("NOT_FOUND", "The terminal does not exist, or has ended");
  }

  #createSession(id: string, by: string): ShellSession {
    const { events, nodes } = this.#components;
    return new ShellSession(
      {
        ...this.#components,
        onEnded: ({ reason }) =>
          events.emit("jobs.terminal.closed", { node: nodes.self, data: { terminal: id, by, reason } }),
        onAbandoned: () => void this.#entries.delete(id),
      },
      { runId: TERMINAL_RUN_PREFIX + id, idleLimitMs: this.#idleLimitMs },
    );
  }

  /** Deletes the output of terminals that were open when the peer crashed. */
  async #removeLeftovers(): Promise<void> {
    const { runner } = this.#components;
    for (const run of await runner.list()) {
      const isTerminal = run.startsWith(TERMINAL_RUN_PREFIX);
      if (isTerminal && !this.#entries.has(run.slice(TERMINAL_RUN_PREFIX.length))) await runner.remove(run);
    }
  }
}
