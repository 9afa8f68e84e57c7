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
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import type * as z from "zod";
import { BackLink } from "../components/pages.tsx";
import { useClient } from "../context.ts";
import { Checkbox, Field, SelectField, toggledIn, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { Form } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { navigate } from "../route/location.ts";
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

/** Lets the user choose nodes, review the plan, and create a cluster. */
export function CreateClusterPage() {
  const client = useClient();
  const [{ id, version, backend }, field] = useDraft({ id: "home", version: "", backend: "vxlan" });
  const [template, setTemplate] = useState(NO_TEMPLATE);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [roles, setRoles] = useState<ReadonlyMap<string, ClusterRole>>(new Map());
  const [network, setNetwork] = useState("");
  const [interfaces, setInterfaces] = useState<ReadonlyMap<string, string>>(new Map());
  const [disabled, setDisabled] = useState<readonly string[]>([]);
  const wanted = {
    id: id.trim(),
    nodes: chosen.map((node) => ({
      node,
      ...filledIn({ role: roles.get(node), interface: interfaces.get(node) }),
    })),
    ...filledIn({ version: version.trim(), interface: network }),
    network: { flannelBackend: backend },
    disable: disabled,
    ...(template !== NO_TEMPLATE && { template }),
  } as Wanted;
  const isComplete = chosen.length > 0 && clusterCreationSchema.safeParse(wanted).success;
  const plan = usePlan(isComplete ? wanted : undefined, (peer, input, call) =>
    peer.call(createCluster, { ...input, dryRun: true }, call),
  );
  const create = async () => {
    const creation: ClusterCreation = parseInput(clusterCreationSchema, wanted, "cluster");
    await client.call(createCluster, creation);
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
              <fieldset>
                <legend>Included components</legend>
                {components.map(([name, label]) => (
                  <Checkbox
                    key={name}
                    value={!disabled.includes(name)}
                    onChange={() => setDisabled(toggledIn(disabled, name))}
                  >
                    {label}
                  </Checkbox>
                ))}
              </fieldset>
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
