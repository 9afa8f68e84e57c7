// How a template's `jobNodes` pass to the successors of nodes, in a restore and in a replacement.
import type { BackupPart, Difference, PartRestoreRequest } from "@pi-controller/feature/backup";
import type { ResourceStore, Saved } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import type { TemplateSpec } from "./contract/index.ts";
import type { Templates } from "./templates.ts";

type Store = ResourceStore<TemplateSpec, unknown>;
type Part = BackupPart<Saved<TemplateSpec>>;

/** A node that a template's `jobNodes` still list, and whose place another one is to take. */
interface Place {
  readonly template: string;
  readonly node: NodeId;
  readonly nodeName: string;
}

/**
 * Only a successor that a user has chosen gets a node's place, because any member can give itself a free name. A template does not
 * wait for that choice, so each place that is left becomes a step of its own.
 */
export function withJobNodes(standard: Part, templates: Templates): Part {
  const { store } = templates;
  return {
    ...standard,
    async save() {
      const saved = await standard.save();
      if (saved === undefined) return undefined;
      // A restore waits only for the nodes that are named here.
      const members = store.context.nodes.all();
      const named = Object.entries(saved.nodeNames).filter(([node]) => members.includes(node));
      return { ...saved, nodeNames: Object.fromEntries(named) };
    },
    // The templates outlast the node.
    ofNode: ({ id, name }) => ({ resources: [], nodeNames: { [id]: name } }),
    async compare(saved, given) {
      const request = { ...given, successorOf: (node: NodeId) => given.successorOf(node, undefined) };
      const { differences = [], names = [] } = (await standard.compare?.(saved, request)) ?? {};
      const places = placesLeft(store, saved, request);
      const steps = await Promise.all(
        places.map((place) => stepFor({ standard, templates }, place, request)),
      );
      return { names, differences: [...differences, ...steps] };
    },
  };
}

function placesLeft(
  store: Store,
  { nodeNames, resources }: Saved<TemplateSpec>,
  { occasion, successorOf }: PartRestoreRequest,
): Place[] {
  if (occasion !== "restore" && occasion !== "replacement") return [];
  const missing = resources.filter(({ name }) => store.find(name) === undefined);
  return Object.entries(nodeNames).flatMap(([node, nodeName]) => {
    const successor = successorOf(node, undefined);
    if (successor === node) return [];
    // A template that has yet to be restored comes back with the successors that are known.
    return [...store.all().map(({ spec }) => spec), ...(successor === undefined ? missing : [])]
      .filter(({ jobNodes }) => jobNodes?.includes(node))
      .map(({ name }) => ({ template: name, node, nodeName }));
  });
}

async function stepFor(
  { standard, templates }: { readonly standard: Part; readonly templates: Templates },
  { node, nodeName, template }: Place,
  request: PartRestoreRequest,
): Promise<Difference> {
  const { store } = templates;
  const step = { name: `${template} (${nodeName} in its jobNodes)`, change: "Put in the node's successor" };
  const successor = request.successorOf(node, undefined);
  if (successor === undefined)
    return {
      ...step,
      problem: `${nodeName} has not been replaced. To do without it, save the template again`,
    };
  if (request.suspects?.includes(template) === true || (await store.isUnderReview(template)))
    return { ...step, problem: "A thief may have signed it. Review it, and save it with the new node" };
  const successorOf = (each: NodeId): NodeId => (each === node ? successor : each);
  return {
    ...step,
    // The template is read only now, since the step before may have changed it.
    async apply() {
      const current = { resources: [store.require(template).spec], nodeNames: {} };
      const compared = await standard.compare?.(current, {
        ...request,
        occasion: "replacement",
        successorOf,
      });
      for (const difference of compared?.differences ?? [])
        if ("apply" in difference) await difference.apply();
      // The successor has the lost node's labels without a signature. A replacement signs them itself.
      if (request.occasion === "restore")
        await templates.confirmLabels(store.require(template).spec, request.context, [successor]);
    },
  };
}
