import {
  issueClientCertificate,
  listClientCertificates,
  listUsers,
  revokeClientCertificate,
} from "@pi-controller/access/contract";
import {
  type ClientCertificateView,
  clientCertificateRequestSchema,
  type NewClientCertificate,
  parseInput,
} from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { CredentialBadge } from "../../components/badges.tsx";
import { Button } from "../../components/button.tsx";
import { CopyField } from "../../components/copy-field.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { LoadedTable } from "../../components/list-table.tsx";
import { Section } from "../../components/panel.tsx";
import { FromNow } from "../../components/time.tsx";
import { OwnOrAllChoice } from "../../components/toolbar.tsx";
import { UserName } from "../../components/user-name.tsx";
import { useClient, useMay, useMayWithAuthority, usePrincipal } from "../../context.ts";
import { MultilineField, SelectField, useDraft } from "../../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { ownUrl } from "../../route/location.ts";
import { useLoaded } from "../../session/session-context.ts";
import { RemovalDialog } from "../signatures/theft-choice.tsx";

/** The user's client certificates, or those of all users. */
export function ClientCertificatesSection() {
  const client = useClient();
  const mayAll = useMay()("list", "client-certificates");
  const may = useMayWithAuthority();
  const [all, setAll] = useState(false);
  const loaded = useLoaded(
    async (peer, call) => (await peer.call(listClientCertificates, all ? { all: "true" } : {}, call)).items,
    [all],
  );
  const [issuing, setIssuing] = useState(false);
  const [revoking, setRevoking] = useState<ClientCertificateView | null>(null);
  return (
    <Section
      title={all ? "Client certificates of all users" : "Your client certificates"}
      lead="For programs that log in with their own key over TLS, instead of sending a token."
      actions={
        may("create", "client-certificates") && (
          <Button text="New client certificate" icon="plus" look="primary" onClick={() => setIssuing(true)} />
        )
      }
    >
      {mayAll && <OwnOrAllChoice all={all} onChange={setAll} />}
      <LoadedTable
        label="Client certificates"
        loaded={loaded}
        keyOf={({ fingerprint }) => fingerprint}
        empty={<p>No client certificates yet.</p>}
        columns={[
          { label: "Name", cell: ({ name }) => <b>{name}</b> },
          { label: "User", cell: ({ userName }) => <UserName name={userName} /> },
          { label: "State", cell: ({ state }) => <CredentialBadge state={state} /> },
          { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
          {
            label: "SHA-256",
            cell: ({ fingerprint }) => <code title={fingerprint}>{fingerprint.slice(0, 23)}…</code>,
          },
        ]}
        actions={(certificate) =>
          certificate.state !== "revoked" &&
          may("revoke", "client-certificates", certificate.fingerprint) && (
            <Button
              text="Revoke"
              of={certificate.name}
              look="danger"
              onClick={() => setRevoking(certificate)}
            />
          )
        }
      />
      {issuing && <IssueClientCertificateDialog onDone={loaded.reload} onClose={() => setIssuing(false)} />}
      {revoking !== null && (
        <RemovalDialog
          title={`Revoke client certificate ${revoking.name}?`}
          action="Revoke certificate"
          busyText="Revoking…"
          onClose={() => setRevoking(null)}
          onSubmit={(request) =>
            client.call(revokeClientCertificate, { ...request, fingerprint: revoking.fingerprint }, CONFIRMED)
          }
          onDone={loaded.reload}
        >
          <p>Programs that log in with it lose access.</p>
        </RemovalDialog>
      )}
    </Section>
  );
}

const lifetimes = [
  ["30", "30 days"],
  ["90", "90 days"],
  ["365", "1 year"],
  ["825", "825 days"],
] as const;

const COMMAND =
  "openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout client.key -subj /CN=client -out client.csr";

/** Signs a program's certificate request. The private key never leaves the program's machine. */
function IssueClientCertificateDialog({ onDone, onClose }: DialogCallbacks) {
  const client = useClient();
  const principal = usePrincipal();
  const users = useUserChoices();
  const [draft, field] = useDraft({ name: "", userId: principal.userId ?? "", request: "", days: "365" });
  const [issued, setIssued] = useState<NewClientCertificate | null>(null);
  const issue = async (password: string) => {
    const body = {
      userId: draft.userId,
      name: draft.name.trim(),
      request: draft.request.trim(),
      expiresInDays: Number(draft.days),
      password,
    };
    const request = parseInput(clientCertificateRequestSchema, body, "request");
    setIssued(await client.call(issueClientCertificate, request, CONFIRMED));
    onDone();
  };
  if (issued !== null) return <IssuedDialog certificate={issued} onClose={onClose} />;
  return (
    <PasswordDialog
      title="New client certificate"
      action="Create certificate"
      busyText="Creating…"
      onSubmit={issue}
      onClose={onClose}
    >
      <p>
        On the machine that runs the program, create a key and a certificate request. Then paste the request
        below: <code class="block">{COMMAND}</code>
      </p>
      <NameField
        label="Name"
        schema={clientCertificateRequestSchema.shape.name}
        {...field("name")}
        autoFocus
        placeholder="backup machine"
      />
      <SelectField label="User" {...field("userId")} choices={users} />
      <MultilineField
        label="Certificate request (client.csr)"
        {...field("request")}
        placeholder="-----BEGIN CERTIFICATE REQUEST-----"
      />
      <SelectField label="Valid for" {...field("days", "expiresInDays")} choices={lifetimes} />
    </PasswordDialog>
  );
}

/** All users if the current user may list them, otherwise only that user. */
function useUserChoices(): readonly (readonly [string, string])[] {
  const { userId, userName } = usePrincipal();
  const mayList = useMay()("list", "users");
  const users = useLoaded(
    async (peer, call) => (mayList ? (await peer.call(listUsers, {}, call)).items : []),
    [mayList],
  ).value;
  const own = userId === null ? [] : [[userId, userName] as const];
  const others = (users ?? []).filter(({ id }) => id !== userId).map(({ id, name }) => [id, name] as const);
  return [...own, ...others];
}

interface IssuedProperties {
  readonly certificate: NewClientCertificate;
  readonly onClose: () => void;
}

function IssuedDialog({ certificate, onClose }: IssuedProperties) {
  return (
    <Dialog title={`Client certificate ${certificate.name}`} onClose={onClose}>
      <div class="stack">
        <p>
          Save it as <code>client.pem</code> next to the key. The certificate is not secret, but the key is.
        </p>
        <CopyField label="Client certificate" text={certificate.certificate} />
        <p>
          <code class="block">
            curl --cert client.pem --key client.key --cacert pi-controller-root.pem {ownUrl}
            /api/v2/nodes
          </code>
        </p>
        <div class="actions">
          <Button text="Done" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}
