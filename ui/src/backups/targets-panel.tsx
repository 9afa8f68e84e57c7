import * as contract from "@pi-controller/backups/contract";
import { Button } from "../components/button.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { Field, MultilineField, PasswordField, SelectField } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { type FormParts, type FormState, resourceOf, type Send } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { useNodes } from "../session/session-context.ts";
import type { BackupsProperties } from "./panel-parts.tsx";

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

const BLANK = {
  kind: "folder" as Kind,
  node: "",
  place: "",
  userName: "",
  targetPassword: "",
  login: "password",
  privateKey: "",
  passphrase: "",
  region: "",
  hostKey: null as string | null,
};

const targets = resourceOf({
  noun: "backup target",
  contract: contract.backupTargets.procedures,
  create: contract.addBackupTarget,
  remove: contract.removeBackupTarget,
  // The node uploads about 5 MB and reads them back.
  timeoutMs: 60_000,
  words: { add: "Add a backup target", remove: "Remove" },
  draftOf: (_target?: contract.TargetView) => BLANK,
  titleOf: ({ place }) => place,
  mayEdit: () => false,
  mayRemove: ({ pending }) => pending === undefined,
  useForm,
  useRemoval: () => ({ input: { allowPending: true }, fields: <p>Existing copies are not deleted.</p> }),
  columns: [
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
  ],
});

/** The backup targets of all nodes. */
export function TargetsPanel({ list, onChange }: BackupsProperties) {
  const client = useClient();
  const mayKeep = useMay()("delete", "backups");
  const keeping = useSubmission(onChange);
  const keep = ({ id, node }: contract.TargetView) =>
    keeping.run(() => client.call(contract.keepBackupTarget, { id, node }));
  return (
    <ResourceList
      resource={targets}
      loaded={{ value: list.targets, error: null, reload: onChange }}
      title="Backup targets"
      lead="Copy backups to a USB drive, a server or the cloud, in case you lose all nodes."
      pendingActions={(target) =>
        mayKeep && (
          <Button
            text="Cancel removal"
            of={target.place}
            disabled={keeping.busy}
            onClick={() => void keep(target)}
          />
        )
      }
    >
      <SubmissionError of={keeping} />
    </ResourceList>
  );
}

/** Adds a target once the node has tested it. */
function useForm({ change, draft, field }: FormState<contract.TargetView, typeof BLANK>): FormParts {
  const nodes = useNodes().filter(({ kind, membership }) => kind === "peer" && membership.state === "alive");
  const node = draft.node || ((nodes.find(({ self }) => self) ?? nodes[0])?.id ?? "");
  const { hostKey, kind, place, userName, targetPassword, login, privateKey, passphrase, region } = draft;
  const usesKey = kind === "ssh" && login === "key";
  const hasCredentials = userName !== "" && (usesKey ? privateKey : targetPassword) !== "";
  const { example, place: placeLabel, secret: secretLabel, user } = words[kind];
  const submit = async (send: Send) => {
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
    const answer = await send(contract.addBackupTarget, request);
    change({ hostKey: answer.hostKey });
    return answer.hostKey === null;
  };
  /** A verified host key belongs to one server, so a new address needs a new check. */
  const changePlace = (text: string) => change({ place: text, hostKey: null });
  return {
    manual: "guides/backups#backup-targets",
    action: hostKey === null ? "Add" : "Trust key and add",
    busyText: "Testing the target…",
    disabled: place.trim() === "" || (kind !== "folder" && !hasCredentials),
    submit,
    fields: (
      <>
        <SelectField label="Kind" {...field("kind")} choices={kinds} />
        <SelectField
          label="Copy from node"
          {...field("node")}
          value={node}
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
      </>
    ),
  };
}
