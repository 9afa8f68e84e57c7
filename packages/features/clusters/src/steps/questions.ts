import type { StepContext } from "@pi-controller/operations";
import { MeshError, type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterRoleSchema } from "../contract/index.ts";
import { clusterKeySchema, clusterSettingsSchema } from "../records.ts";

export interface Question<Payload extends z.ZodType = z.ZodType, Answer extends z.ZodType = z.ZodType> {
  readonly name: string;
  readonly payload: Payload;
  readonly answer: Answer;
}

const aboutNode = z.object({ cluster: clusterKeySchema, kubeName: nodeNameSchema });

/** What a node of a running step asks of others; nothing of it is stored. */
export const questions = {
  time: { name: "clusters.time", payload: z.object({}), answer: z.object({ nowMs: z.number() }) },
  /** Answered by a server. The token is a secret. */
  join: {
    name: "clusters.join",
    payload: aboutNode.extend({ role: clusterRoleSchema }),
    answer: z.object({ url: z.url(), token: z.string(), settings: clusterSettingsSchema }),
  },
  /** Answered by a server, as soon as the node is ready or `waitMs` are over; null when Kubernetes does not know it. */
  nodeState: {
    name: "clusters.node-state",
    payload: aboutNode.extend({ waitMs: z.int().min(0).max(10_000).default(0) }),
    answer: z.object({ isReady: z.boolean(), version: z.string().nullable() }).nullable(),
  },
  /** Has Kubernetes forget a node that is to join no more. Answers whether it has; otherwise, ask again. */
  forgetNode: {
    name: "clusters.forget-node",
    payload: aboutNode.extend({ role: clusterRoleSchema }),
    answer: z.object({ isGone: z.boolean() }),
  },
  /** What is wrong with a server, as it sees itself; null when all is well. */
  serverHealth: {
    name: "clusters.server-health",
    payload: z.object({ cluster: clusterKeySchema }),
    answer: z.object({ problem: z.string().nullable() }),
  },
} satisfies Record<string, Question>;

/** @throws MeshError as `StepContext.ask`, and UNAVAILABLE for an answer that is none */
export async function ask<Payload extends z.ZodType, Answer extends z.ZodType>(
  context: Pick<StepContext, "ask">,
  node: NodeId,
  { name, payload, answer }: Question<Payload, Answer>,
  asked: z.input<Payload>,
): Promise<z.output<Answer>> {
  const parsed = answer.safeParse(await context.ask(node, name, payload.parse(asked)));
  // Says nothing of what it was: it may hold a token.
  if (!parsed.success) throw new MeshError("UNAVAILABLE", `Another node gave no proper answer to ${name}`);
  return parsed.data;
}

/** Asks one node after the other. @returns undefined when none of them answers */
export async function askFirst<Payload extends z.ZodType, Answer extends z.ZodType>(
  context: Pick<StepContext, "ask" | "logger">,
  nodes: readonly NodeId[],
  question: Question<Payload, Answer>,
  asked: z.input<Payload>,
): Promise<z.output<Answer> | undefined> {
  for (const node of nodes) {
    try {
      return await ask(context, node, question, asked);
    } catch (error) {
      context.logger.info({ error, node, question: question.name }, "A node did not answer a step");
    }
  }
  return undefined;
}
