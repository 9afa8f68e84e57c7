import { registerNode } from "@pi-controller/nodes/contract";
import { type FoundMachine, findMachines } from "@pi-controller/provisioning/contract";
import { nodeRegistrationSchema, parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent, Problem } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { Form, FormDialog } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys } from "../forms/label-editor.tsx";
import { navigate } from "../route/location.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import { nodePath } from "./paths.ts";

/** Registers a machine by its address. If a member of the mesh runs there, the peer connects to it. */
export function RegisterDialog({ onClose }: { readonly onClose: () => void }) {
  const session = useSession();
  const [draft, field] = useDraft({ address: "", name: "", macAddress: "" });
  const [rows, setRows] = useState<readonly LabelRow[]>([]);

  const register = async () => {
    const labels = labelsOf(rows);
    const macAddress = draft.macAddress.trim().toLowerCase().replaceAll("-", ":");
    const registration = {
      address: draft.address.trim(),
      ...filledIn({ name: draft.name.trim(), macAddress }),
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
    };
    const value = await session.client.call(
      registerNode,
      parseInput(nodeRegistrationSchema, registration, "registration"),
      // The peer dials the address first, and waits for the node that answers to join.
      { timeoutMs: 30_000 },
    );
    session.applyNode(value);
    onClose();
    navigate(nodePath(value.id));
  };

  return (
    <FormDialog
      title="Register machine"
      action="Register"
      busyText="Registering…"
      disabled={repeatedKeys(rows).length > 0}
      onSubmit={register}
      onClose={onClose}
    >
      <Field
        label="Address"
        {...field("address")}
        autoFocus
        placeholder="192.168.1.20"
        hint="Host name, IP address or multiaddr. If a member of the mesh runs there, this node connects to it; otherwise the machine is added to the list."
      />
      <Field label="Name (optional)" {...field("name")} placeholder="pi-kitchen" />
      <Field label="MAC address (optional)" {...field("macAddress")} placeholder="dc:a6:32:01:02:03" />
      <LabelEditor rows={rows} onChange={setRows} />
    </FormDialog>
  );
}

const SEARCH_TIMEOUT_MS = 30_000;
const REGISTER_TIMEOUT_MS = 30_000;

/** Lists Raspberry Pis without Pi-Controller: those already known to the peer, or those found by scanning a network. */
export function FindMachinesDialog({ onClose }: { readonly onClose: () => void }) {
  const client = useClient();
  const session = useSession();
  const known = useLoaded((peer, call) => peer.call(findMachines, {}, call), []);
  const [typed, setTyped] = useState<string | null>(null);
  const [searched, setSearched] = useState<readonly FoundMachine[] | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const range = typed ?? known.value?.ranges[0] ?? "";
  const search = async () => {
    const { items } = await client.call(
      findMachines,
      { range: range.trim() },
      { timeoutMs: SEARCH_TIMEOUT_MS },
    );
    setSearched(items);
  };
  const install = async ({ address, macAddress, name }: FoundMachine) => {
    setProblem(null);
    try {
      const registration = { address, macAddress, ...(name === null ? {} : { name }) };
      const value = await client.call(registerNode, registration, { timeoutMs: REGISTER_TIMEOUT_MS });
      session.applyNode(value);
      onClose();
      navigate(`${nodePath(value.id)}?install`);
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    }
  };
  return (
    <Dialog title="Find Raspberry Pis" onClose={onClose} wide>
      <div class="stack">
        <LoadedContent loaded={known}>
          {({ items, problems }) => (
            <>
              <ListTable
                label="Raspberry Pis found"
                rows={searched ?? items}
                keyOf={({ macAddress }) => macAddress}
                empty={<p>No Raspberry Pi without Pi-Controller found{searched === null ? " yet" : ""}.</p>}
                columns={[
                  { label: "Name", cell: ({ name }) => name ?? <span class="muted">unknown</span> },
                  {
                    label: "Address",
                    cell: ({ address, otherAddresses = [] }) => (
                      <code>{[address, ...otherAddresses].join(", ")}</code>
                    ),
                  },
                  { label: "MAC address", cell: ({ macAddress }) => <code>{macAddress}</code> },
                ]}
                actions={(machine) => (
                  <Button
                    text="Install"
                    of={`on ${machine.address}`}
                    look="primary"
                    onClick={() => void install(machine)}
                  />
                )}
              />
              {problems.map((text) => (
                <p key={text} class="muted">
                  {text}
                </p>
              ))}
            </>
          )}
        </LoadedContent>
        <Problem text={problem} />
        <Form
          action="Search"
          busyText="Searching…"
          disabled={range.trim() === ""}
          onSubmit={search}
          secondary={<Button text="Close" onClick={onClose} />}
        >
          <Field
            label="Network"
            value={range}
            onInput={setTyped}
            placeholder="192.168.1.0/24"
            hint="This node probes each address once."
            name="range"
          />
        </Form>
      </div>
    </Dialog>
  );
}
