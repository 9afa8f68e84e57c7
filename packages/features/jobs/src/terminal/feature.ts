import type { Feature, FeatureContext } from "@pi-controller/feature";
import { type CallContext, demand, implement } from "@pi-controller/procedures";
import { procedure } from "@pi-controller/procedures/contract";
import { toBase64Url } from "@pi-controller/trust";
import * as z from "zod";
import {
  closeTerminal,
  openTerminal,
  readTerminal,
  sendToTerminal,
  type TerminalSession,
  type TerminalSize,
  terminalRight,
  terminalSessionSchema,
  terminalSizeSchema,
} from "../contract/terminal.ts";
import type { manifest } from "../manifest.ts";
import type { AppContainer } from "../runner/run-spec.ts";
import type { TerminalRunner } from "./shell-session.ts";
import { Terminals } from "./terminals.ts";
import { TICKET_LIFETIME_MS, type Ticket, ticketBytes, ticketSchema, verifyTicket } from "./ticket.ts";

export type TerminalContext = Pick<
  FeatureContext<typeof manifest>,
  "calls" | "clock" | "events" | "logger" | "newId" | "nodes" | "now" | "settings" | "trust"
>;

export interface TerminalPorts {
  readonly runner: TerminalRunner;
  /** Signs with the calling user's own key, which only their password unlocks. @throws MeshError UNAUTHENTICATED */
  readonly signAsUser: (bytes: Uint8Array, password: string, call: CallContext) => Promise<Uint8Array>;
}

export interface ContainerTerminals {
  /** Runs a shell or command in a container of a Compose app. @throws MeshError as `terminals.open` and `findAppShell` do */
  readonly openInContainer: (
    request: AppContainer & TerminalSize & Pick<Ticket, "isPiped" | "node"> & { readonly password: string },
    call: CallContext,
  ) => Promise<TerminalSession>;
}

/** Not marked as part of another procedure, so that the node that runs the shell writes its own audit record. */
export const startTerminal = procedure({
  name: "terminals.start",
  summary: "Start the shell of a terminal",
  input: ticketSchema.extend({ signature: z.string().max(128), size: terminalSizeSchema }),
  output: terminalSessionSchema,
  right: terminalRight,
  idempotency: "none",
  isUntimed: true,
  at: ({ node }) => node,
});

/**
 * Marked as part of another procedure, because a record for each keystroke would flood the audit log and reveal keystroke
 * timing.
 */
const deliverInput = procedure({
  name: "terminals.deliver",
  summary: "Pass input to the shell of a terminal",
  input: sendToTerminal.input,
  output: sendToTerminal.output,
  right: terminalRight,
  isPart: true,
  at: ({ node }) => node,
});

/** Interactive shells on this node, and access to those on others. */
export function terminalFeature(
  context: TerminalContext,
  { runner, signAsUser }: TerminalPorts,
): Required<Pick<Feature, "procedures" | "services">> & ContainerTerminals {
  const { calls, newId, nodes, now, settings, trust } = context;
  const terminals = new Terminals(
    { ...context, runner },
    { idleLimitMs: settings.terminalIdleMinutes * 60_000 },
  );
  async function open(
    place: Pick<Ticket, "asRoot" | "container" | "isPiped" | "node">,
    { columns, password, rows }: TerminalSize & { readonly password: string },
    call: CallContext,
  ): Promise<TerminalSession> {
    const ticket = { ...place, id: newId(), expiresAtMs: Math.floor(now()) + TICKET_LIFETIME_MS };
    const signature = toBase64Url(await signAsUser(ticketBytes(ticket), password, call));
    return calls.call(startTerminal, { ...ticket, signature, size: { columns, rows } }, call);
  }
  return {
    services: [terminals],
    openInContainer: ({ app, command, isPiped, node, service, ...request }, call) =>
      open(
        {
          node,
          asRoot: false,
          container: { app, service, ...(command && { command }) },
          ...(isPiped && { isPiped }),
        },
        request,
        call,
      ),
    procedures: [
      implement(openTerminal, ({ asRoot, node, ...request }, call) => open({ node, asRoot }, request, call)),
      implement(
        startTerminal,
        ({ signature, size, ...ticket }, { requester }) => {
          const signingKey = trust.view.users.get(requester.userId ?? "")?.signingKey;
          verifyTicket(ticket, signature, { self: nodes.self, nowMs: now(), signingKey });
          // The node that asks has checked this too, but it may be stolen.
          if (ticket.container !== undefined)
            demand(requester, { verb: "create", resource: "app-contents", name: ticket.container.app });
          return terminals.open(ticket, size, requester);
        },
        (session, ticket) => session.node === ticket.node && session.id === ticket.id,
      ),
      implement(readTerminal, (input, { requester }) =>
        terminals.find(input, requester).read(input.offset, input.waitMs),
      ),
      implement(sendToTerminal, (input, call) => calls.call(deliverInput, input, call)),
      implement(deliverInput, async ({ data, isLast, offset, size, ...session }, { requester }) => ({
        offset: await terminals
          .find(session, requester)
          .write(offset, Buffer.from(data, "base64"), { isLast, size }),
      })),
      implement(closeTerminal, (session, { requester }) => terminals.find(session, requester).stop("closed")),
    ],
  };
}
