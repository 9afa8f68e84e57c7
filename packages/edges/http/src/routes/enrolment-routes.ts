import type { Readable } from "node:stream";
import {
  enrolmentKnockSchema,
  revocationAnswerSchema,
  revocationQuestionSchema,
  type SignOfLifeAnswer,
  type SignOfLifeQuestion,
  signOfLifeAnswerSchema,
  signOfLifeQuestionSchema,
} from "@pi-controller/schema";
import type { Enrolment } from "@pi-controller/trust";
import * as z from "zod";
import { type Route, route } from "./route.ts";

/** Public routes for nodes that cannot log in here. They are authenticated by a signature in the request. */
export function enrolmentRoutes(enrolment: Pick<Enrolment, "knock" | "revocationOf">): readonly Route[] {
  return [
    // Called by a node that is not a member yet. The join token's signature authenticates it.
    route({
      method: "POST",
      path: "/api/v2/enrolment/knock",
      operationId: "knock",
      isInternal: true,
      tag: "enrolment",
      summary: "Report the address of a node that is waiting to join with a join token",
      access: "public",
      action: "knock",
      body: enrolmentKnockSchema,
      answers: {
        202: {
          description: "The report was accepted; this node will connect to the address shortly",
          body: null,
        },
      },
      errors: ["PERMISSION_DENIED"],
      handle({ body, caller, nameTarget }) {
        enrolment.knock(body, caller.origin);
        // Only after the check, so that unverified input stays out of the audit log.
        nameTarget(body.node);
        return { status: 202 };
      },
    }),
    // Called by a revoked node. Members refuse its mesh connections, so it cannot find out in any other way.
    route({
      method: "GET",
      path: "/api/v2/enrolment/revocation",
      operationId: "getOwnRevocation",
      isInternal: true,
      tag: "enrolment",
      summary: "Get the proof of a node's revocation; only that node can ask",
      access: "public",
      query: revocationQuestionSchema,
      answers: {
        200: {
          description: "The proof; empty if the node is not revoked, or the request is not signed by it",
          body: revocationAnswerSchema,
        },
      },
      handle: ({ query, caller }) => ({ status: 200, body: enrolment.revocationOf(query, caller.origin) }),
    }),
  ];
}

/** Port: answers another machine that has this node's identity. */
export interface OwnIdentityPort {
  answer(question: SignOfLifeQuestion): SignOfLifeAnswer;
}

/** Public, because two machines with one identity cannot connect as members. The node's key signs both request and response. */
export function identityRoutes(identity: OwnIdentityPort): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v2/enrolment/sign-of-life",
      operationId: "getSignOfLife",
      isInternal: true,
      tag: "enrolment",
      summary: "Identify this run of the node to a machine that has the same identity",
      access: "public",
      query: signOfLifeQuestionSchema,
      answers: { 200: { description: "Signed by the node", body: signOfLifeAnswerSchema } },
      errors: ["UNAUTHENTICATED"],
      handle: ({ query }) => ({ status: 200, body: identity.answer(query) }),
    }),
  ];
}

/** Port: supplies the install script and package to new machines. Every call needs a join token. */
export interface InstallationPort {
  /** @throws MeshError UNAUTHENTICATED, FAILED_PRECONDITION */
  script(token: string): Promise<string>;
  /** @throws MeshError UNAUTHENTICATED, FAILED_PRECONDITION, UNAVAILABLE */
  package(
    token: string,
    architecture: "arm64" | "amd64",
  ): Promise<{ readonly size: number; readonly content: Readable }>;
}

const carrierSchema = z.strictObject({
  token: z.string().regex(/^picjoin_[A-Za-z0-9_-]{1,200}$/, "must be a join token"),
});

/** Public routes for new machines. The join token is in the body, so that it appears in no URL or log. */
export function installationRoutes(installation: InstallationPort): readonly Route[] {
  const shared = {
    method: "POST",
    tag: "enrolment",
    access: "public",
    errors: ["UNAUTHENTICATED", "FAILED_PRECONDITION", "UNAVAILABLE"],
  } as const;
  return [
    route({
      ...shared,
      path: "/api/v2/installation/script",
      operationId: "getInstallScript",
      isInternal: true,
      summary: "Get the script that installs the peer, with a join token",
      action: "get install script",
      body: carrierSchema,
      answers: {
        200: { description: "A shell script to run as root", body: "text/x-shellscript; charset=utf-8" },
      },
      handle: async ({ body }) => ({ status: 200, body: await installation.script(body.token) }),
    }),
    route({
      ...shared,
      path: "/api/v2/installation/package",
      operationId: "getInstallPackage",
      isInternal: true,
      summary: "Get the peer's Debian package, with a join token",
      action: "get install package",
      body: carrierSchema.extend({ architecture: z.enum(["arm64", "amd64"], "must be arm64 or amd64") }),
      answers: { 200: { description: "A Debian package", body: "application/vnd.debian.binary-package" } },
      async handle({ body }) {
        const { size, content } = await installation.package(body.token, body.architecture);
        return { status: 200, body: content, headers: { "content-length": String(size) } };
      },
    }),
  ];
}
