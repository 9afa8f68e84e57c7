import { PageHelp } from "../components/page-help.tsx";
import "./clusters.css";
import {
  type ClusterCreation,
  type ClusterRole,
  clusterCreationSchema,
  clusterIdSchema,
  createCluster,
  NO_TEMPLATE,
} from "@pi-controller/clusters/contract";
import { getMeshAddress } from "@pi-controller/mesh-address/contract";
import { parseInput } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import type * as z from "zod";
import { BackLink } from "../components/pages.tsx";
import { useClient, useMay } from "../context.ts";
import { Checkbox, Field, SelectField, toggledIn, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { Form } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { navigate } from "../route/location.ts";
import { useLoaded } from "../session/session-context.ts";
import { NetworkChoice } from "./network-choice.tsx";
import { NodeChoice } from "./node-choice.tsx";
import { clusterPath } from "./paths.ts";
import { PlanView, usePlan } from "./plan-view.tsx";
import { TemplateChoice } from "./template-choice.tsx";

type Wanted = z.input<typeof clusterCreationSchema>;

const backends = [
  ["vxlan", "VXLAN (works everywhere)"],
  ["host-gw", "Host routes (fastest; needs all nodes on one network)"],
  ["wireguard-native", "WireGuard (encrypted)"],
  ["none", "None (install your own)"],
] as const;
const components = [
  ["traefik", "Traefik (ingress)"],
  ["servicelb", "Service load balancer"],
  ["local-storage", "Local storage (on the nodes’ disks)"],
  ["metrics-server", "Metrics server"],
  ["coredns", "CoreDNS (service names)"],
] as const;

const ADDRESS_HINT =
  "Optional. With it, kubectl keeps working when a server is down. Choose an unused address outside your router’s DHCP range, such as 192.168.1.50.";
const DRAFT = { id: "home", version: "", backend: "vxlan", address: "" };

/** The peer checks every node, and probes a virtual address for some seconds. */
const CREATE_WITHIN_MS = 30_000;

/** Whether the mesh has no virtual address, and the user may give it one. */
function useMayAddAddress(): boolean {
  const maySet = useMay()("update", "mesh");
  const { value } = useLoaded(
    async (peer, call) => maySet && (await peer.call(getMeshAddress, {}, call)).address === null,
  );
  return value === true;
}

/** Lets the user choose nodes, review the plan, and create a cluster. */
export function CreateClusterPage() {
  const client = useClient();
  const [{ id, version, backend, address }, field] = useDraft(DRAFT);
  const [template, setTemplate] = useState(NO_TEMPLATE);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [roles, setRoles] = useState<ReadonlyMap<string, ClusterRole>>(new Map());
  const [network, setNetwork] = useState("");
  const [interfaces, setInterfaces] = useState<ReadonlyMap<string, string>>(new Map());
  const [disabled, setDisabled] = useState<readonly string[]>([]);
  const [hasSpareServer, setHasSpareServer] = useState(false);
  const offersAddress = useMayAddAddress() && hasSpareServer;
  const wanted = {
    id: id.trim(),
    nodes: chosen.map((node) => ({
      node,
      ...filledIn({ role: roles.get(node), interface: interfaces.get(node) }),
    })),
    ...filledIn({
      version: version.trim(),
      interface: network,
      virtualAddress: offersAddress ? address.trim() : "",
    }),
    network: { flannelBackend: backend },
    disable: disabled,
    ...(template !== NO_TEMPLATE && { template }),
  } as Wanted;
  const isComplete = chosen.length > 0 && clusterCreationSchema.safeParse(wanted).success;
  const plan = usePlan(isComplete ? wanted : undefined, (peer, input, call) =>
    peer.call(createCluster, { ...input, dryRun: true }, call),
  );
  // There is no plan while the user types, so the last one decides.
  useEffect(() => {
    if (plan.value) setHasSpareServer(plan.value.nodes.filter(({ role }) => role === "server").length > 2);
  }, [plan.value]);
  const create = async () => {
    const creation: ClusterCreation = parseInput(clusterCreationSchema, wanted, "cluster");
    await client.call(createCluster, creation, { timeoutMs: CREATE_WITHIN_MS });
    navigate(clusterPath(creation.id));
  };
  return (
    <>
      <BackLink href="clusters" text="All clusters" />
      <div class="title">
        <h1>Create cluster</h1>
        <PageHelp />
      </div>
      <div class="panel">
        <Form
          action="Create cluster"
          busyText="Starting…"
          // An incomplete form can be submitted, so that validation shows what is missing.
          disabled={chosen.length === 0 || (isComplete && plan.value?.canStart !== true)}
          onSubmit={create}
        >
          <NameField
            label="Name"
            schema={clusterIdSchema}
            {...field("id")}
            hint="Lower-case letters, digits and hyphens. Also the name in the kubeconfig."
          />
          <NodeChoice chosen={chosen} onChange={setChosen} />
          <NetworkChoice nodes={plan.value?.nodes} value={network} onChange={setNetwork} />
          {offersAddress && <Field label="Virtual address" {...field("address")} hint={ADDRESS_HINT} code />}
          <TemplateChoice value={template} onChange={setTemplate} />
          <details>
            <summary>More settings</summary>
            <div class="stack">
              <Field
                label="K3s version"
                {...field("version")}
                placeholder="latest"
                hint="For example v1.37.2+k3s1."
              />
              <SelectField label="Pod network" {...field("backend")} choices={backends} />
              <ComponentChoice disabled={disabled} onChange={setDisabled} />
            </div>
          </details>
          <section aria-label="Plan" class="stack">
            <h2>Plan</h2>
            {chosen.length === 0 ? (
              <p class="muted">Choose at least one node to see the plan.</p>
            ) : (
              <PlanView
                plan={plan}
                onInterface={(node, name) => setInterfaces(new Map(interfaces).set(node, name))}
                onRole={(node, role) => setRoles(new Map(roles).set(node, role))}
              />
            )}
          </section>
        </Form>
      </div>
    </>
  );
}

interface ComponentChoiceProperties {
  readonly disabled: readonly string[];
  readonly onChange: (disabled: readonly string[]) => void;
}

function ComponentChoice({ disabled, onChange }: ComponentChoiceProperties) {
  return (
    <fieldset>
      <legend>Included components</legend>
      {components.map(([name, label]) => (
        <Checkbox
          key={name}
          value={!disabled.includes(name)}
          onChange={() => onChange(toggledIn(disabled, name))}
        >
          {label}
        </Checkbox>
      ))}
    </fieldset>
  );
}
