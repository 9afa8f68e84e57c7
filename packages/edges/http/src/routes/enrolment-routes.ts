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

/** What strangers may ask who can have no login here: it counts what they have signed. */
export function enrolmentRoutes(enrolment: Pick<Enrolment, "knock" | "revocationOf">): readonly Route[] {
  return [
    // Of a node that belongs to no mesh yet, so that nobody can have told it who may: the token's signature counts.
    route({
      method: "POST",
      path: "/api/v1/enrolment/knock",
      operationId: "knock",
      tag: "enrolment",
      summary: "Report the address of a node that waits to join with a join token",
      access: "public",
      action: "knock",
      body: enrolmentKnockSchema,
      answers: {
        202: {
          description: "The report is accepted; this node connects to the address in a moment",
          body: null,
        },
      },
      errors: ["PERMISSION_DENIED"],
      handle({ body, caller, nameTarget }) {
        enrolment.knock(body, caller.origin);
        // Not before: what anybody makes up is not kept.
        nameTarget(body.node);
        return { status: 202 };
      },
    }),
    // Of a node that members let in no more, so that they cannot tell it in any other way.
    route({
      method: "GET",
      path: "/api/v1/enrolment/revocation",
      operationId: "getOwnRevocation",
      tag: "enrolment",
      summary: "Get the proof that a node was revoked, for that node",
      access: "public",
      query: revocationQuestionSchema,
      answers: {
        200: {
          description: "The proof; empty when there is none for this node, or it asks in another node's name",
          body: revocationAnswerSchema,
        },
      },
      handle: ({ query, caller }) => ({ status: 200, body: enrolment.revocationOf(query, caller.origin) }),
    }),
  ];
}

/** This node's machine, for another one that has the same identity. */
export interface OwnIdentityPort {
  answer(question: SignOfLifeQuestion): SignOfLifeAnswer;
}

/** Public: two machines with one identity cannot connect to each other as members do. Question and answer are signed by the node. */
export function identityRoutes(identity: OwnIdentityPort): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v1/enrolment/sign-of-life",
      operationId: "getSignOfLife",
      tag: "enrolment",
      summary: "Which run of this node answers, for a machine that has the same identity",
      access: "public",
      query: signOfLifeQuestionSchema,
      answers: { 200: { description: "Signed by the node", body: signOfLifeAnswerSchema } },
      errors: ["UNAUTHENTICATED"],
      handle: ({ query }) => ({ status: 200, body: identity.answer(query) }),
    }),
  ];
}

/** Gives new machines what they install themselves from. All of it takes a join token. */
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

/** For machines that belong to no mesh yet, and have no login: a join token counts, which is in no address and no log. */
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
      path: "/api/v1/installation/script",
      operationId: "getInstallScript",
      summary: "The script that installs the peer on a machine which has a join token",
      action: "get install script",
      body: carrierSchema,
      answers: { 200: { description: "For sh, as root", body: "text/x-shellscript; charset=utf-8" } },
      handle: async ({ body }) => ({ status: 200, body: await installation.script(body.token) }),
    }),
    route({
      ...shared,
      path: "/api/v1/installation/package",
      operationId: "getInstallPackage",
      summary: "The Debian package of the peer, for a machine which has a join token",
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
