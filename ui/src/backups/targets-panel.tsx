import {
  addBackupTarget,
  keepBackupTarget,
  removeBackupTarget,
  type TargetView,
} from "@pi-controller/backups/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { Field, MultilineField, PasswordField, SelectField, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useNodes } from "../session/session-context.ts";
import type { BackupsProperties } from "./panel-parts.tsx";

/** The backup targets of all nodes. */
export function TargetsPanel({ list: { targets }, onChange }: BackupsProperties) {
  const client = useClient();
  const may = useMay();
  const submission = useSubmission(onChange);
  const [isAdding, setAdding] = useState(false);
  const remove = ({ id, node }: TargetView) =>
    submission.run(() => client.call(removeBackupTarget, { id, node, allowPending: true }));
  const keep = ({ id, node }: TargetView) =>
    submission.run(() => client.call(keepBackupTarget, { id, node }));
  return (
    <Panel title="Backup targets">
      <ListTable
        label="Backup targets"
        rows={targets}
        keyOf={({ id }) => id}
        empty={
          <p>
            No backup targets yet. Copy backups to a USB drive, a server or the cloud, in case you lose all
            nodes.
          </p>
        }
        columns={[
          { label: "Target", cell: ({ place }) => <b>{place}</b> },
          {
            label: "Node",
            cell: ({ node, nodeName }) => (
              <span class="target-node">
                <NodeName id={node} name={nodeName} />
              </span>
            ),
          },
          { label: "Standby", cell: ({ standbyNames }) => standbyNames.join(", ") || "None" },
          {
            label: "Backups",
            cell: ({ copies, problem }) => (problem === null ? copies : `${copies} when last seen`),
          },
          {
            label: "Last copy",
            cell: ({ copiedAt, problem }) =>
              problem === null ? (
                <Ago timestamp={copiedAt} />
              ) : (
                <span class="problem target-problem">{problem}</span>
              ),
          },
        ]}
        actions={(target) =>
          target.pending === undefined &&
          may("delete", "backups") && (
            <Button
              text="Remove"
              of={target.place}
              disabled={submission.busy}
              title="Existing copies are not deleted"
              onClick={() => void remove(target)}
            />
          )
        }
      />
      {targets.map(
        (target) =>
          target.pending && (
            <p key={target.id} class="warning" role="status">
              The removal of {target.place} is pending until {target.nodeName} is back. It was requested{" "}
              <Ago timestamp={target.pending.since} />.{" "}
              {may("delete", "backups") && (
                <Button
                  text="Cancel removal"
                  of={target.place}
                  disabled={submission.busy}
                  onClick={() => void keep(target)}
                />
              )}
            </p>
          ),
      )}
      <SubmissionError of={submission} />
      {may("update", "backups") && <Button text="Add a backup target" onClick={() => setAdding(true)} />}
      {isAdding && <AddTargetDialog onDone={onChange} onClose={() => setAdding(false)} />}
    </Panel>
  );
}

const kinds = [
  ["folder", "Folder, such as a USB drive"],
  ["ssh", "SSH server"],
  ["s3", "S3 storage"],
] as const;
type Kind = (typeof kinds)[number][0];

const words = {
  folder: { place: "Folder", example: "/mnt/usb/backups", user: "", secret: "" },
  ssh: { place: "Host and folder", example: "nas.local/backups", user: "User name", secret: "SSH password" },
  s3: {
    place: "Bucket URL",
    example: "https://s3.example.org/backups",
    user: "Access key ID",
    secret: "Secret access key",
  },
} as const;

const logins = [
  ["password", "Password"],
  ["key", "Private key"],
] as const;

/** The node uploads about 5 MB and reads them back. */
const TEST_TIMEOUT_MS = 60_000;

/** Adds a target once the node has tested it. */
function AddTargetDialog({ onDone, onClose }: DialogCallbacks) {
  const client = useClient();
  const nodes = useNodes().filter(({ kind, membership }) => kind === "peer" && membership.state === "alive");
  const [kind, setKind] = useState<Kind>("folder");
  const [draft, field, setDraft] = useDraft({
    node: nodes.find(({ self }) => self)?.id ?? nodes[0]?.id ?? "",
    place: "",
    userName: "",
    targetPassword: "",
    login: "password",
    privateKey: "",
    passphrase: "",
    region: "",
  });
  const { node, place, userName, targetPassword, login, privateKey, passphrase, region } = draft;
  const usesKey = kind === "ssh" && login === "key";
  const hasCredentials = userName !== "" && (usesKey ? privateKey : targetPassword) !== "";
  const [hostKey, setHostKey] = useState<string | null>(null);
  const { example, place: placeLabel, secret: secretLabel, user } = words[kind];
  const add = async () => {
    const secrets = usesKey
      ? { privateKey, ...filledIn({ passphrase, targetPassword }) }
      : { targetPassword };
    const request = {
      node,
      kind,
      // The name of a folder may end in a space.
      place: place.trimStart(),
      ...(kind === "folder" ? {} : { userName: userName.trim(), ...secrets }),
      ...(kind === "s3" && region.trim() !== "" ? { region: region.trim() } : {}),
      ...(kind === "ssh" && hostKey !== null ? { hostKey } : {}),
    };
    const input = parseInput(addBackupTarget.input, request, "place");
    const answer = await client.call(addBackupTarget, input, { timeoutMs: TEST_TIMEOUT_MS });
    if (answer.hostKey !== null) return setHostKey(answer.hostKey);
    onDone();
    onClose();
  };
  /** A verified host key belongs to one server, so a new address needs a new check. */
  const changePlace = (text: string) => {
    setDraft({ ...draft, place: text });
    setHostKey(null);
  };
  return (
    <FormDialog
      title="Add a backup target"
      manual="guides/backups#backup-targets"
      action={hostKey === null ? "Add" : "Trust key and add"}
      busyText="Testing the target…"
      disabled={place.trim() === "" || (kind !== "folder" && !hasCredentials)}
      onSubmit={add}
      onClose={onClose}
    >
      <SelectField label="Kind" value={kind} onChange={setKind} choices={kinds} />
      <SelectField
        label="Copy from node"
        {...field("node")}
        choices={nodes.map((each) => [each.id, each.displayName ?? each.name] as const)}
        hint={
          kind === "folder"
            ? "The folder is on this node."
            : "Up to two more nodes keep the credentials, and take over while it is down."
        }
      />
      <Field label={placeLabel} {...field("place")} onInput={changePlace} placeholder={example} />
      {kind !== "folder" && (
        <>
          <Field label={user} {...field("userName")} />
          {kind === "ssh" && <SelectField label="Log in with" {...field("login")} choices={logins} />}
          {usesKey && (
            <>
              <MultilineField label="Private key" {...field("privateKey")} />
              <PasswordField label="Key passphrase (if any)" {...field("passphrase")} kind="new-password" />
            </>
          )}
          <PasswordField
            label={usesKey ? "SSH password (if the server needs both)" : secretLabel}
            {...field("targetPassword")}
            kind="new-password"
          />
        </>
      )}
      {kind === "s3" && <Field label="Region (optional)" {...field("region")} placeholder="eu-central-1" />}
      {hostKey !== null && (
        <p class="warning" role="status">
          The server’s host key is <code>{hostKey}</code>. Compare it with the output of{" "}
          <code>ssh-keygen -l</code> on the server.
        </p>
      )}
    </FormDialog>
  );
}
