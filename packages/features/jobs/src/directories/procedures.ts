import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { procedure } from "@pi-controller/procedures/contract";
import { errorMessage } from "@pi-controller/runtime";
import { fieldError, MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  deleteJobDirectories,
  type JobDirectory,
  jobDirectorySchema,
  listJobDirectories,
} from "../contract/directories.ts";
import { jobNameSchema } from "../contract/spec.ts";
import type { Unreachable } from "../contract/views.ts";
import type { SchedulerContext } from "../ports.ts";
import type { JobDirectories } from "./job-directories.ts";

type Context = Pick<SchedulerContext, "calls" | "nodes">;

interface Found {
  readonly items: JobDirectory[];
  readonly unreachable: Unreachable;
}

const listAtNode = procedure({
  name: "node-job-directories.list",
  summary: "List this node's job directories",
  input: z.strictObject({ node: nodeIdSchema, name: jobNameSchema.optional() }),
  output: z.object({ items: z.array(jobDirectorySchema) }),
  right: listJobDirectories.right,
  at: ({ node }) => node,
});

const deleteAtNode = procedure({
  name: "node-job-directories.delete",
  summary: "Delete one of this node's job directories",
  input: z.strictObject({ node: nodeIdSchema, name: jobNameSchema, owner: jobDirectorySchema.shape.owner }),
  output: z.null(),
  right: deleteJobDirectories.right,
  at: ({ node }) => node,
});

/** @param load called for each request that concerns this node */
export function directoryProcedures(context: Context, load: () => Promise<JobDirectories>): Implementation[] {
  return [
    implement(listJobDirectories, (input, call) => find(context, input, call)),
    implement(deleteJobDirectories, (input, call) => deleteAll(context, input, call)),
    implement(
      listAtNode,
      async ({ name }, { requester }) => ({ items: await (await load()).list(requester, name) }),
      ({ items }, { name, node }) =>
        items.every((item) => item.node === node && (name ?? item.name) === item.name),
    ),
    implement(deleteAtNode, async ({ name, owner }, { requester }) =>
      (await load()).delete(requester, name, owner),
    ),
  ];
}

/** Leaves time to delete what was found, within the deadline of one request. */
const FIND_WITHIN_MS = 5_000;

async function find(
  { calls, nodes }: Context,
  { name, node: only }: z.output<typeof listJobDirectories.input>,
  call: CallContext,
): Promise<Found> {
  const found: Found = { items: [], unreachable: [] };
  const context = { ...call, timeoutMs: Math.min(call.timeoutMs, FIND_WITHIN_MS) };
  const ask = async (node: NodeId): Promise<void> => {
    try {
      found.items.push(...(await calls.call(listAtNode, { node, name }, context)).items);
    } catch (error) {
      found.unreachable.push({ id: node, name: nodes.nameOf(node), reason: reasonOf(error) });
    }
  };
  await Promise.all((only === undefined ? nodes.all() : [only]).map(ask));
  found.items.sort(
    (one, other) => one.name.localeCompare(other.name) || one.nodeName.localeCompare(other.nodeName),
  );
  return found;
}

/** @throws MeshError NOT_FOUND; INVALID_ARGUMENT if the owner is ambiguous; the first node's error if none was deleted */
async function deleteAll(
  context: Context,
  { owner, ...where }: z.output<typeof deleteJobDirectories.input>,
  call: CallContext,
): Promise<Found> {
  const { items, unreachable } = await find(context, where, call);
  const chosen = items.filter((item) => (owner ?? item.owner) === item.owner);
  const owners = [...new Set(chosen.map((item) => item.owner))];
  if (owners.length > 1)
    throw fieldError("Invalid request: owner", "owner", `must be one of ${owners.join(", ")}`);
  if (chosen.length === 0 && unreachable.length === 0)
    throw new MeshError("NOT_FOUND", `No directory of the job ${where.name} was found`);
  const deleted: JobDirectory[] = [];
  const errors: unknown[] = [];
  await Promise.all(
    chosen.map(async (item) => {
      try {
        await context.calls.call(deleteAtNode, { node: item.node, name: item.name, owner: item.owner }, call);
        deleted.push(item);
      } catch (error) {
        errors.push(error);
        unreachable.push({ id: item.node, name: item.nodeName, reason: reasonOf(error) });
      }
    }),
  );
  if (deleted.length === 0 && errors.length > 0) throw errors[0];
  return { items: deleted, unreachable };
}

function reasonOf(error: unknown): string {
  return errorMessage(error).slice(0, 300);
}
