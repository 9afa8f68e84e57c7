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
} from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { CredentialBadge } from "../../components/badges.tsx";
import { Button } from "../../components/button.tsx";
import { CopyField } from "../../components/copy-field.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { FromNow } from "../../components/time.tsx";
import { OwnOrAllChoice } from "../../components/toolbar.tsx";
import { UserName } from "../../components/user-name.tsx";
import { useMay, usePrincipal } from "../../context.ts";
import { MultilineField, SelectField } from "../../forms/fields.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { resourceOf } from "../../resources/resource.ts";
import { ResourceList } from "../../resources/sections.tsx";
import { ownUrl } from "../../route/location.ts";
import { useLoaded } from "../../session/session-context.ts";

const lifetimes = [
  ["30", "30 days"],
  ["90", "90 days"],
  ["365", "1 year"],
  ["825", "825 days"],
] as const;

const COMMAND =
  "openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout client.key -subj /CN=client -out client.csr";

const certificates = resourceOf({
  noun: "certificate",
  list: listClientCertificates,
  create: issueClientCertificate,
  contract: {},
  remove: revokeClientCertificate,
  words: { add: "New client certificate", remove: "Revoke" },
  draftOf: (_certificate?: ClientCertificateView) => ({ name: "", userId: "", request: "", days: "365" }),
  titleOf: ({ name }) => name,
  mayRemove: ({ state }) => state !== "revoked",
  useRemoval: () => ({ fields: <p>Programs that log in with it lose access.</p> }),
  columns: [
    { label: "Name", cell: ({ name }) => <b>{name}</b> },
    { label: "User", cell: ({ userName }) => <UserName name={userName} /> },
    { label: "State", cell: ({ state }) => <CredentialBadge state={state} /> },
    { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
    {
      label: "SHA-256",
      cell: ({ fingerprint }) => <code title={fingerprint}>{fingerprint.slice(0, 23)}…</code>,
    },
  ],
  // It signs a program's request, so the private key never leaves the program's machine.
  useForm({ draft, field }) {
    const users = useUserChoices();
    const userId = draft.userId || (users[0]?.[0] ?? "");
    const [issued, setIssued] = useState<NewClientCertificate | null>(null);
    const request = {
      userId,
      name: draft.name.trim(),
      request: draft.request.trim(),
      expiresInDays: Number(draft.days),
    };
    return {
      action: "Create certificate",
      busyText: "Creating…",
      async submit(send) {
        setIssued(await send(issueClientCertificate, request));
        return false;
      },
      outcome: issued !== null && ((onClose) => <IssuedDialog certificate={issued} onClose={onClose} />),
      fields: (
        <>
          <p>
            On the machine that runs the program, create a key and a certificate request. Then paste the
            request below: <code class="block">{COMMAND}</code>
          </p>
          <NameField
            label="Name"
            schema={clientCertificateRequestSchema.shape.name}
            {...field("name")}
            autoFocus
            placeholder="backup machine"
          />
          <SelectField label="User" {...field("userId")} value={userId} choices={users} />
          <MultilineField
            label="Certificate request (client.csr)"
            {...field("request")}
            placeholder="-----BEGIN CERTIFICATE REQUEST-----"
          />
          <SelectField label="Valid for" {...field("days", "expiresInDays")} choices={lifetimes} />
        </>
      ),
    };
  },
});

/** The user's client certificates, or those of all users. */
export function ClientCertificatesSection() {
  const mayAll = useMay()("list", "client-certificates");
  const [all, setAll] = useState(false);
  return (
    <ResourceList
      resource={certificates}
      scope={all ? { all: "true" } : {}}
      label="Client certificates"
      empty="No client certificates yet."
      title={all ? "Client certificates of all users" : "Your client certificates"}
      lead="For programs that log in with their own key over TLS, instead of sending a token."
    >
      {mayAll && <OwnOrAllChoice all={all} onChange={setAll} />}
    </ResourceList>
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
