import type { SecurityUseCases } from "@pi-controller/access";
import {
  loginRequestSchema,
  MeshError,
  newTerminalLoginSchema,
  sessionStatusSchema,
  terminalLoginRequestSchema,
  terminalLoginStateSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import type { Caller } from "../access/caller.ts";
import { type Route, type RouteAnswer, route } from "./route.ts";

export const SESSION_PATH = "/api/v1/session";

/** Who one is: logging in and out, with the cookie of a browser. */
export function sessionRoutes(security: Pick<SecurityUseCases, "sessions" | "status">): readonly Route[] {
  const { sessions, status } = security;
  return [
    route({
      method: "GET",
      path: SESSION_PATH,
      operationId: "getSession",
      tag: "session",
      summary: "Show this node and the current login",
      access: "public",
      answers: {
        200: { description: "The node and, if you are logged in, the login", body: sessionStatusSchema },
      },
      handle: ({ caller }) => ({ status: 200, body: status(caller.principal) }),
    }),
    route({
      method: "POST",
      path: SESSION_PATH,
      operationId: "logIn",
      tag: "session",
      summary: "Log in with a password",
      description: "The session is in a cookie that scripts cannot read. Programs use API tokens instead.",
      access: "public",
      action: "login",
      body: loginRequestSchema,
      answers: {
        200: { description: "Logged in", body: sessionStatusSchema, headers: ["Set-Cookie"] },
      },
      errors: ["UNAUTHENTICATED"],
      async handle({ body, caller, nameTarget }) {
        // What is no user's name may be a password that slipped into the wrong field.
        if (sessions.knows(body.userName)) nameTarget(body.userName);
        const session = await sessions.login(body, caller.origin);
        // The browser forgets it now; nobody else shall find it.
        const former = caller.credentials.session;
        if (former !== undefined) await sessions.logout(former);
        return { status: 200, body: status(session.principal), session };
      },
    }),
    route({
      method: "DELETE",
      path: SESSION_PATH,
      operationId: "logOut",
      tag: "session",
      summary: "End the session that this request came with",
      access: "authenticated",
      action: "logout",
      answers: { 204: { description: "The session has ended", body: null, headers: ["Set-Cookie"] } },
      errors: ["FAILED_PRECONDITION"],
      async handle({ caller }) {
        const { session } = caller.credentials;
        if (session === undefined) {
          throw new MeshError(
            "FAILED_PRECONDITION",
            "You are not logged in with a session: revoke the token instead",
          );
        }
        await sessions.logout(session);
        return { status: 204, session: null };
      },
    }),
  ];
}

const TERMINAL_LOGINS_PATH = "/api/v1/terminal-logins";

/** Public: the program that asks has no login yet. It gets one when somebody who has approves it, by a procedure. */
export function terminalLoginRoutes(terminalLogins: SecurityUseCases["terminalLogins"]): readonly Route[] {
  return [
    route({
      method: "POST",
      path: TERMINAL_LOGINS_PATH,
      operationId: "beginTerminalLogin",
      tag: "session",
      summary: "Ask for a login that somebody approves on this node's page",
      description:
        "Show the code to them. They type it on the page, and then the public key is that of an API token of theirs.",
      access: "public",
      action: "begin terminal-logins",
      body: terminalLoginRequestSchema,
      answers: { 201: { description: "It waits for somebody to approve", body: newTerminalLoginSchema } },
      errors: ["RESOURCE_EXHAUSTED"],
      handle: ({ body, caller }) => ({ status: 201, body: terminalLogins.begin(body, caller.origin) }),
    }),
    route({
      method: "GET",
      path: `${TERMINAL_LOGINS_PATH}/{id}`,
      operationId: "getTerminalLogin",
      tag: "session",
      summary: "Show whether somebody has approved a login",
      access: "public",
      params: z.object({ id: z.string().max(64) }),
      answers: { 200: { description: "The API token, once there is one", body: terminalLoginStateSchema } },
      errors: ["NOT_FOUND"],
      handle: ({ params }) => ({ status: 200, body: terminalLogins.state(params.id) }),
    }),
  ];
}

const CALLBACK_PATH = "/api/v1/oidc/callback";

/**
 * Login through an OpenID provider: a browser follows links here, so that failures lead it back to the UI with the
 * code of the error in the fragment, `/#oidc-error=UNAVAILABLE`, which no server and no log sees.
 */
export function oidcRoutes(oidc: SecurityUseCases["oidc"]): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v1/oidc/login",
      operationId: "beginOidcLogin",
      tag: "session",
      summary: "Go to the OpenID provider to log in",
      access: "public",
      action: "login",
      answers: {
        302: {
          description: "To the provider, or back to the UI",
          body: null,
          headers: ["Location", "Set-Cookie"],
        },
      },
      handle: ({ caller }) =>
        orBackToUi(caller, async () => {
          const begun = await oidc.begin(caller.origin, caller.url + CALLBACK_PATH);
          return { status: 302, headers: { location: begun.location }, oidcState: begun.state };
        }),
    }),
    route({
      method: "GET",
      path: CALLBACK_PATH,
      operationId: "completeOidcLogin",
      tag: "session",
      summary: "Come back from the OpenID provider",
      access: "public",
      action: "login",
      answers: {
        302: { description: "To the UI, logged in or not", body: null, headers: ["Location", "Set-Cookie"] },
      },
      handle: ({ caller, target }) =>
        orBackToUi(caller, async () => {
          const { oidcState: state, origin } = caller;
          if (state === undefined) {
            throw new MeshError(
              "FAILED_PRECONDITION",
              "The login took too long, or was started in another browser: try again",
            );
          }
          const session = await oidc.complete({ url: caller.url + target, state }, origin);
          return { status: 302, headers: { location: uiPath(caller) }, session, oidcState: null };
        }),
    }),
  ];
}

/** `/`, or the path under which a proxy serves this peer. */
const uiPath = ({ url }: Caller) => `${url.replace(/^https?:\/\/[^/]*/, "")}/`;

async function orBackToUi(caller: Caller, act: () => Promise<RouteAnswer>): Promise<RouteAnswer> {
  try {
    return await act();
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    const location = `${uiPath(caller)}#oidc-error=${error.code}`;
    return { status: 302, headers: { location }, oidcState: null, failure: error };
  }
}
