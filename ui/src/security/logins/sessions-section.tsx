import {
  endSession,
  type LoginView,
  listLogins,
  revokeApiToken,
  revokeClientCertificate,
  unlistedText,
} from "@pi-controller/access/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { LoadedTable } from "../../components/list-table.tsx";
import { Section } from "../../components/panel.tsx";
import { Ago, FromNow } from "../../components/time.tsx";
import { OwnOrAllChoice } from "../../components/toolbar.tsx";
import { UserName } from "../../components/user-name.tsx";
import { useClient, useIdentity, useMay, useMayWithAuthority, usePrincipal } from "../../context.ts";
import { browserName } from "../../format/names.ts";
import { CONFIRMED, type DialogCallbacks } from "../../forms/form.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useLoaded, useSession } from "../../session/session-context.ts";
import { RemovalDialog } from "../signatures/theft-choice.tsx";
import { LogoutDialog } from "./logout-dialog.tsx";

const kindNames: Readonly<Record<LoginView["kind"], string>> = {
  session: "session",
  "api-token": "API token",
  "client-certificate": "client certificate",
};

/** The user's sessions, tokens and certificates in the whole mesh, or those of all users. */
export function SessionsSection() {
  const client = useClient();
  const identity = useIdentity();
  const { userId } = usePrincipal();
  const may = useMay();
  const mayWithAuthority = useMayWithAuthority();
  const names = useSession().names.value;
  const submission = useSubmission();
  const [all, setAll] = useState(false);
  const [loggingOut, setLoggingOut] = useState(false);
  const [revoking, setRevoking] = useState<LoginView | null>(null);
  const loaded = useLoaded((peer, call) => peer.call(listLogins, all ? { all: "true" } : {}, call), [all]);
  const end = ({ id, current }: LoginView) =>
    submission.run(async () => {
      if (current) return identity.logout();
      await client.call(endSession, { id });
      loaded.reload();
    });
  const endButton = (session: LoginView) =>
    (session.userId === userId || may("delete", "sessions")) && (
      <Button
        text={session.current ? "Log out" : "End"}
        of={session.current ? undefined : `the session of ${session.userName} from ${session.address}`}
        look="danger"
        disabled={submission.busy}
        onClick={() => void end(session)}
      />
    );
  const revokeButton = (login: LoginView) =>
    ((login.kind === "api-token" && login.userId === userId) ||
      mayWithAuthority("revoke", `${login.kind}s`)) && (
      <Button text="Revoke" of={login.name} look="danger" onClick={() => setRevoking(login)} />
    );
  return (
    <Section
      title={all ? "Sessions and tokens of all users" : "Your sessions and tokens"}
      lead="Every browser and program that is logged in, on any node of the mesh."
      actions={
        userId !== null && (
          <Button text="Log out everywhere" look="danger" onClick={() => setLoggingOut(true)} />
        )
      }
    >
      {may("list", "sessions") && <OwnOrAllChoice all={all} onChange={setAll} />}
      {loaded.value?.unanswered.map((each) => (
        <p key={each.node} class="warning">
          {unlistedText(each)}
        </p>
      ))}
      <SubmissionError of={submission} what="Could not end the session" />
      <LoadedTable
        label="Sessions"
        loaded={{ ...loaded, value: loaded.value?.items ?? null }}
        keyOf={({ id }) => id}
        empty={<p>No sessions or tokens.</p>}
        columns={[
          { label: "Login", cell: titleOf },
          ...(all
            ? [{ label: "User", cell: ({ userName }: LoginView) => <UserName name={userName} /> }]
            : []),
          {
            label: "Node",
            cell: ({ node, nodeName }) => (node === undefined ? "all" : (names.get(node) ?? nodeName)),
          },
          { label: "From", cell: ({ address }) => address && <code>{address}</code> },
          { label: "Created", cell: ({ createdAt }) => <Ago timestamp={createdAt} /> },
          { label: "Last used", cell: ({ lastUsedAt }) => lastUsedAt && <Ago timestamp={lastUsedAt} /> },
          { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
        ]}
        actions={(login) => (login.kind === "session" ? endButton(login) : revokeButton(login))}
      />
      {loggingOut && <LogoutDialog onDone={loaded.reload} onClose={() => setLoggingOut(false)} />}
      {revoking !== null && (
        <RevokeDialog login={revoking} onDone={loaded.reload} onClose={() => setRevoking(null)} />
      )}
    </Section>
  );
}

function titleOf({ current, kind, name, via }: LoginView) {
  return (
    <>
      <b title={name}>{kind === "session" ? browserName(name) : name}</b>{" "}
      <span class="muted">{via === "oidc" ? "OpenID session" : kindNames[kind]}</span>{" "}
      {current && <span class="tag">current</span>}
    </>
  );
}

function RevokeDialog({ login, ...callbacks }: DialogCallbacks & { readonly login: LoginView }) {
  const client = useClient();
  const { id, kind, name } = login;
  const isToken = kind === "api-token";
  return (
    <RemovalDialog
      title={`Revoke ${kindNames[kind]} ${name}?`}
      action="Revoke"
      busyText="Revoking…"
      onSubmit={(request) =>
        isToken
          ? client.call(revokeApiToken, { ...request, id }, CONFIRMED)
          : client.call(revokeClientCertificate, { ...request, fingerprint: id }, CONFIRMED)
      }
      {...callbacks}
    >
      <p>Programs that use it lose access to all nodes within seconds.</p>
    </RemovalDialog>
  );
}
