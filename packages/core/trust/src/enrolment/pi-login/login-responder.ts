import type { Network } from "@pi-controller/mesh";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AttemptLimits } from "../pending/attempt-limits.ts";
import { sourceOf } from "../pending/enrolment-responder.ts";
import {
  decodeMessage,
  encodeMessage,
  LOGIN_METHOD,
  loginSchema,
  SALT_METHOD,
} from "../protocol/messages.ts";
import type { LoginGate } from "./login-gate.ts";

interface Components {
  readonly network: Pick<Network, "self" | "handle" | "status">;
  readonly limits: Pick<AttemptLimits, "greet">;
  readonly gate: LoginGate;
}

/** Gives the set-up code to members that know the Pi's login, until the returned function is called. */
export function answerLogins({ gate, limits, network }: Components, setupCode: string): Unsubscribe {
  const countRequest = (from: NodeId) => {
    const source = sourceOf(network, from);
    limits.greet(source);
    return source;
  };
  const handlers = [
    network.handle(SALT_METHOD, async ({ from }) => encodeMessage(await gate.describe(countRequest(from)))),
    network.handle(LOGIN_METHOD, async ({ from, payload }) => {
      const source = countRequest(from);
      const message = decodeMessage(loginSchema, payload, "login");
      const login = await gate.lend(source);
      const { sealCode } = await import("./login-exchange.ts");
      return encodeMessage(sealCode(setupCode, login, { member: from, pending: network.self }, message));
    }),
  ];
  return () => {
    for (const stop of handlers) stop();
  };
}
