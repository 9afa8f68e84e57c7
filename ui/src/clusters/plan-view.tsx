import type { CallOptions } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import type {
  ClusterChange,
  ClusterRole,
  NodeFinding,
  PlannedNode,
  PlannedVolume,
} from "@pi-controller/clusters/contract";
import { formatDiskBytes, MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon, type IconLook } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Remarks } from "../components/remarks.tsx";
import { asChoices, Select } from "../forms/fields.tsx";
import { StepList } from "../operations/operation-panel.tsx";
import { type Loaded, useLoaded } from "../session/session-context.ts";
import { useTimeout } from "../time/page-clock.ts";
import { NodeNetwork } from "./network-choice.tsx";

const findingIcons: Readonly<Record<NodeFinding["kind"], IconLook>> = {
  repair: { name: "info" },
  warning: { name: "suspect", tone: "suspect" },
  problem: { name: "dead", tone: "dead" },
};

interface Properties {
  readonly plan: Plan;
  /** Lets the user change a node's role. Omit it if roles are fixed. */
  readonly onRole?: (node: string, role: ClusterRole) => void;
  /** Lets the user choose a node's network interface. */
  readonly onInterface?: ((node: string, name: string) => void) | undefined;
}

/** The plan of a change: each node's role and check results, and all steps. */
export function PlanView({ plan, onInterface, onRole }: Properties) {
  const network = {
    label: "Network",
    cell: (node: PlannedNode) => <NodeNetwork node={node} onInterface={onInterface} />,
  };
  const show = ({ canStart, nodes, operation, volumes }: ClusterChange) => (
    <div class="stack">
      {operation.remarks.length > 0 && <Remarks remarks={operation.remarks} />}
      {nodes.length > 0 && (
        <ListTable
          label="Nodes in the plan"
          rows={nodes}
          keyOf={({ node }) => node}
          columns={[
            { label: "Node", cell: ({ name }) => <b>{name}</b> },
            { label: "Role", cell: (node) => <Role node={node} onRole={onRole} /> },
            ...(nodes.some(({ networks }) => networks !== undefined) ? [network] : []),
            { label: "Checks", cell: ({ findings }) => <Findings findings={findings} /> },
          ]}
        />
      )}
      {volumes.length > 0 && <Volumes volumes={volumes} />}
      {!canStart && (
        <div class="with-remedy">
          <p class="problem" role="status">
            Fix the problems above to continue, or remove the nodes that have them.
          </p>
          <Button text="Check again" onClick={plan.reload} />
        </div>
      )}
      <StepList steps={operation.steps} />
    </div>
  );
  return <LoadedContent loaded={plan}>{(change) => change !== undefined && show(change)}</LoadedContent>;
}

function Volumes({ volumes }: { readonly volumes: readonly PlannedVolume[] }) {
  return (
    <ListTable
      label="Volumes"
      rows={volumes}
      keyOf={({ node, path }) => `${node}${path}`}
      columns={[
        { label: "Volume", cell: ({ claim, path }) => <b title={path}>{claim ?? path.split("/").at(-1)}</b> },
        { label: "Node", cell: ({ nodeName }) => nodeName },
        { label: "Size", cell: ({ bytes }) => (bytes === null ? "unknown" : formatDiskBytes(bytes)) },
        {
          label: "Files",
          cell: ({ action }) => (action === "keep" ? "Kept" : <span class="problem">Deleted</span>),
        },
      ]}
    />
  );
}

function Role({ node, onRole }: { readonly node: PlannedNode; readonly onRole: Properties["onRole"] }) {
  return (
    <div class="plan-role">
      {onRole === undefined ? (
        node.role
      ) : (
        <Select
          aria-label={`Role of ${node.name}`}
          value={node.role}
          choices={asChoices<ClusterRole>(["server", "agent"])}
          onChange={(role) => onRole(node.node, role)}
        />
      )}
      <small>{node.reason}</small>
    </div>
  );
}

function Findings({ findings }: { readonly findings: readonly NodeFinding[] }) {
  if (findings.length === 0) return <span class="muted">Nothing to do</span>;
  return (
    <ul class="findings">
      {findings.map(({ kind, message, advice }) => (
        <li key={message}>
          <Icon {...findingIcons[kind]} />
          <span>
            {message}
            {advice !== null && <small> {advice}</small>}
          </span>
        </li>
      ))}
    </ul>
  );
}

/** The debounce delay between the last edit and the request for a plan. */
const SETTLED_AFTER_MS = 350;
/** Planning runs checks on every node. */
const PLAN_WITHIN_MS = 20_000;

/** The value is undefined while the form is incomplete, and null while its plan is loading. */
type Plan = Pick<Loaded<ClusterChange | undefined>, "value" | "error" | "reload">;

/** The peer's response to one input. */
interface Answer {
  /** The input, as JSON. */
  readonly text: string;
  readonly change?: ClusterChange;
  readonly error?: MeshError;
}

/**
 * Fetches the plan whenever the requested change is edited. Never returns the plan of an earlier input.
 *
 * @param wanted the dry run's input; undefined while the form is incomplete
 */
export function usePlan<Input extends object>(
  wanted: Input | undefined,
  dryRun: (client: CoreClient, input: Input, call: CallOptions) => Promise<ClusterChange>,
): Plan {
  const text = wanted === undefined ? "" : JSON.stringify(wanted);
  const [settled, setSettled] = useState(text);
  useTimeout(() => setSettled(text), SETTLED_AFTER_MS, [text]);
  const { value: answer, reload } = useLoaded<Answer>(
    async (client, call) => {
      if (settled === "") return { text: settled };
      const input = JSON.parse(settled) as Input;
      try {
        return { text: settled, change: await dryRun(client, input, { ...call, timeoutMs: PLAN_WITHIN_MS }) };
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        return { text: settled, error };
      }
    },
    [settled],
  );
  if (text === "") return { value: undefined, error: null, reload };
  if (answer?.text !== text) return { value: null, error: null, reload };
  return { value: answer.change ?? null, error: answer.error ?? null, reload };
}
