import { type FoundMachine, findMachines } from "@pi-controller/provisioning/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { Field } from "../forms/fields.tsx";
import { Form } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useLoaded } from "../session/session-context.ts";
import type { MethodProperties } from "./method.ts";
import { useRegister } from "./use-register.ts";

const SEARCH_TIMEOUT_MS = 30_000;

/** Lists Raspberry Pis without Pi-Controller: those already known to the peer, or those found by scanning a network. */
export function OverSsh({ onClose }: MethodProperties) {
  const client = useClient();
  const register = useRegister(onClose);
  const installing = useSubmission();
  const known = useLoaded((peer, call) => peer.call(findMachines, {}, call), []);
  const [typed, setTyped] = useState<string | null>(null);
  const [searched, setSearched] = useState<readonly FoundMachine[] | null>(null);
  const range = typed ?? known.value?.ranges[0] ?? "";
  const search = async () => {
    const { items } = await client.call(
      findMachines,
      { range: range.trim() },
      { timeoutMs: SEARCH_TIMEOUT_MS },
    );
    setSearched(items);
  };
  const install = ({ address, macAddress, name }: FoundMachine) =>
    installing.run(() => register({ address, macAddress, ...(name === null ? {} : { name }) }, "?install"));
  return (
    <div class="stack">
      <p>Find a Raspberry Pi that has SSH turned on, and let this node install Pi-Controller on it.</p>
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
                  disabled={installing.busy}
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
      <SubmissionError of={installing} />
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
  );
}
