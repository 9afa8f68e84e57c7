import type { SecurityUseCases } from "@pi-controller/access";
import { PAGE_KEY_HEADER } from "@pi-controller/access/contract";
import {
  loginRequestSchema,
  MeshError,
  newTerminalLoginSchema,
  pageLinkSchema,
  sessionStatusSchema,
  terminalLoginRequestSchema,
  terminalLoginStateSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { type Caller, isBrowser, pageKeyOf } from "../access/caller.ts";
import type { PageLinks } from "../access/page-links.ts";
import { type Route, type RouteAnswer, route } from "./route.ts";

export const SESSION_PATH = "/api/v2/session";

export function pageLinkRoute(links: Pick<PageLinks, "create">): Route {
  return route({
    method: "POST",
    path: `${SESSION_PATH}/link`,
    operationId: "createPageLink",
    isInternal: true,
    tag: "session",
    summary: "Get a link that the web UI's browser can open for a minute without the page key",
    access: "authenticated",
    policy: { effect: "read" },
    body: pageLinkSchema,
    answers: {
      200: { description: "The link, which still needs the session's cookie", body: pageLinkSchema },
    },
    handle: ({ body, caller }) => ({
      status: 200,
      body: { path: links.create(body.path, caller.credentials.pageKey) },
    }),
  });
}

/** Logging in and out, with a browser's cookie. */
export function sessionRoutes(security: Pick<SecurityUseCases, "sessions" | "status">): readonly Route[] {
  const { sessions, status } = security;
  return [
    route({
      method: "GET",
      path: SESSION_PATH,
      operationId: "sessionGet",
      tag: "session",
      summary: "Show this node and the current login",
      access: "public",
      answers: {
        200: { description: "The node and, if you are logged in, the login", body: sessionStatusSchema },
      },
      handle({ caller: { principal }, rawHeaders }) {
        const disabledUserId = sessions.disabledUserOf(rawHeaders[PAGE_KEY_HEADER]?.toString() ?? "");
        return { status: 200, body: { ...status(principal), ...(disabledUserId && { disabledUserId }) } };
      },
    }),
    route({
      method: "POST",
      path: SESSION_PATH,
      operationId: "sessionLogIn",
      tag: "session",
      summary: "Log in with a password",
      description:
        "The session is in a cookie that scripts cannot read. Programs use API tokens instead. If the user has a second " +
        "factor, the right password alone gives 401 with the field `code`: send it again with a code. " +
        "If the login has an `X-Page-Key` header, the cookie works only together with that header.",
      access: "public",
      action: "login",
      body: loginRequestSchema,
      answers: {
        200: { description: "Logged in", body: sessionStatusSchema, headers: ["Set-Cookie"] },
      },
      errors: ["UNAUTHENTICATED", "FAILED_PRECONDITION"],
      async handle({ body, caller, nameTarget, rawHeaders }) {
        // An unknown name may be a password that was typed into the wrong field.
        const userName = sessions.userNameOf(body.userName);
        if (userName !== undefined) nameTarget(userName);
        const session = await sessions.login(body, { ...caller.origin, pageKey: pageKeyOf(rawHeaders) });
        await endFormerSession(sessions, caller);
        return { status: 200, body: status(session.principal), session };
      },
    }),
    route({
      method: "DELETE",
      path: SESSION_PATH,
      operationId: "sessionLogOut",
      tag: "session",
      summary: "End the current session",
      access: "authenticated",
      action: "logout",
      policy: { isOpenBeforeSecondFactor: true },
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

const TERMINAL_LOGINS_PATH = "/api/v2/terminal-logins";

/** Public, because the program has no login yet. A user approves its request through a procedure. */
export function terminalLoginRoutes(terminalLogins: SecurityUseCases["terminalLogins"]): readonly Route[] {
  return [
    route({
      method: "POST",
      path: TERMINAL_LOGINS_PATH,
      operationId: "terminalLoginsBegin",
      tag: "session",
      summary: "Request a login for a program, to be approved on this node's page",
      description:
        "Show the code to the user. Once they enter it on the page, the public key becomes one of their API " +
        "tokens.",
      access: "public",
      action: "begin terminal-logins",
      body: terminalLoginRequestSchema,
      answers: { 201: { description: "The login is waiting for approval", body: newTerminalLoginSchema } },
      errors: ["RESOURCE_EXHAUSTED"],
      handle: ({ body, caller }) => ({ status: 201, body: terminalLogins.begin(body, caller.origin) }),
    }),
    route({
      method: "GET",
      path: `${TERMINAL_LOGINS_PATH}/{id}`,
      operationId: "terminalLoginsGet",
      tag: "session",
      summary: "Show whether a login has been approved",
      access: "public",
      params: z.object({ id: z.string().max(64) }),
      answers: { 200: { description: "The API token, once there is one", body: terminalLoginStateSchema } },
      errors: ["NOT_FOUND"],
      handle: ({ params }) => ({ status: 200, body: terminalLogins.state(params.id) }),
    }),
  ];
}

/** The callback's second path, which owners register with their providers. */
const REDIRECT_PATH = "/api/v1/oidc/callback";

/**
 * Login through an OpenID provider. The browser follows redirects, so a failure leads back to the UI with the error code in the
 * fragment, as in `/#oidc-error=UNAVAILABLE`, which no server or log sees.
 */
export function oidcRoutes({
  oidc,
  sessions,
}: Pick<SecurityUseCases, "oidc" | "sessions">): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v2/oidc/login",
      operationId: "beginOidcLogin",
      isInternal: true,
      tag: "session",
      summary: "Begin a login at the OpenID provider",
      access: "public",
      action: "login",
      answers: {
        302: {
          description: "A redirect to the provider, or back to the UI on failure",
          body: null,
          headers: ["Location", "Set-Cookie"],
        },
      },
      handle: ({ caller }) =>
        orBackToUi(caller, async () => {
          const begun = await oidc.begin(caller.origin, caller.url + REDIRECT_PATH);
          return { status: 302, headers: { location: begun.location }, oidcState: begun.state };
        }),
    }),
    route({
      method: "GET",
      path: "/api/v2/oidc/callback",
      operationId: "completeOidcLogin",
      isInternal: true,
      tag: "session",
      summary: "Complete a login at the OpenID provider",
      access: "public",
      action: "login",
      answers: {
        204: {
          description: "Logged in, if the request has `X-Page-Key`",
          body: null,
          headers: ["Set-Cookie"],
        },
        302: {
          description: "A redirect to the UI, whether or not the login succeeded",
          body: null,
          headers: ["Location", "Set-Cookie"],
        },
      },
      async handle({ caller, rawHeaders, target }) {
        const pageKey = pageKeyOf(rawHeaders);
        const complete = async () => {
          const callback = { url: caller.url + target, state: requireOidcState(caller) };
          const session = await oidc.complete(callback, { ...caller.origin, pageKey });
          await endFormerSession(sessions, caller);
          return { session, oidcState: null };
        };
        if (pageKey !== undefined) return { status: 204, ...(await complete()) };
        const location = uiPath(caller);
        // An app on another port can lead a browser through this login, and read its cookies. So the page repeats the
        // request with its key.
        if (isBrowser(rawHeaders)) {
          const { search } = new URL(target, "http://peer");
          return { status: 302, headers: { location: `${location}#oidc-answer${search}` } };
        }
        return orBackToUi(caller, async () => ({
          status: 302,
          headers: { location },
          ...(await complete()),
        }));
      },
    }),
  ];
}

function requireOidcState({ oidcState }: Caller): string {
  if (oidcState !== undefined) return oidcState;
  throw new MeshError(
    "FAILED_PRECONDITION",
    "The login took too long, or was started in another browser: try again",
  );
}

/** Ends the session whose cookie a new login replaces. */
async function endFormerSession(sessions: SecurityUseCases["sessions"], caller: Caller): Promise<void> {
  const former = caller.credentials.session ?? caller.refusedSession;
  if (former !== undefined) await sessions.logout(former);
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
