import {
  apiTokenHistory,
  approveTerminalLogin,
  createApiToken,
  findTerminalLogin,
  getApiToken,
  listApiTokens,
  revokeApiToken,
} from "@pi-controller/access/contract";
import {
  type ApiTokenView,
  apiTokenRequestSchema,
  type NewApiToken,
  type TerminalLoginView,
} from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { CredentialBadge } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { DoneDialog } from "../components/dialog.tsx";
import { FromNow } from "../components/time.tsx";
import { OwnOrAllChoice } from "../components/toolbar.tsx";
import { UserName } from "../components/user-name.tsx";
import { useClient, useMay, useMayWithAuthority, usePrincipal } from "../context.ts";
import { DownloadButton } from "../forms/download-button.tsx";
import { ConfirmPassword, Field, SelectField, useDraft } from "../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { EditDialog } from "../resources/dialogs.tsx";
import { FieldValue } from "../resources/differences.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { query, replaceQuery } from "../route/location.ts";
import { useLoaded, useNameOf } from "../session/session-context.ts";
import { RuleEditor } from "./roles/rule-editor.tsx";
import { addDraft, rulesOf } from "./roles/rules.ts";
import { ShownOnceDialog } from "./shown-once-dialog.tsx";

const lifetimes = [
  ["1", "1 day"],
  ["30", "30 days"],
  ["90", "90 days"],
  ["365", "1 year"],
  ["3650", "10 years"],
] as const;

const tokens = resourceOf({
  noun: "token",
  // Without `undo`, which only revokes.
  contract: { apiTokenHistory },
  get: getApiToken,
  remove: revokeApiToken,
  words: { add: "New API token", remove: "Revoke" },
  draftOf: (_token?: ApiTokenView) => ({ name: "", days: "90", rights: "all", drafts: addDraft([]) }),
  titleOf: ({ name }) => name,
  useForm({ draft: { days, drafts, name, rights }, field }) {
    const [created, setCreated] = useState<NewApiToken | null>(null);
    const isLimited = rights === "limited";
    const request = {
      name: name.trim(),
      expiresInDays: Number(days),
      ...(isLimited && { scope: rulesOf(drafts) }),
    };
    return {
      action: "Create token",
      busyText: "Creating…",
      wide: isLimited,
      async submit(send) {
        setCreated(await send(createApiToken, request));
        return false;
      },
      outcome: created !== null && ((onClose) => <CreatedDialog token={created} onClose={onClose} />),
      fields: (
        <>
          <NameField
            label="Name"
            schema={apiTokenRequestSchema.shape.name}
            {...field("name")}
            autoFocus
            placeholder="backup script"
            hint="Helps you remember what uses this token."
          />
          <SelectField label="Valid for" {...field("days", "expiresInDays")} choices={lifetimes} />
          <SelectField
            label="Rights"
            {...field("rights")}
            choices={[
              ["all", "Same as yours"],
              ["limited", "Only some of yours"],
            ]}
          />
          {isLimited && (
            <RuleEditor
              legend="Token rights"
              drafts={drafts}
              onChange={field("drafts").onChange}
              name="scope"
            />
          )}
        </>
      ),
    };
  },
  useRemoval: () => ({ fields: <p>Programs that use it lose access to all nodes within seconds.</p> }),
});

/** The user's API tokens, or those of all users. */
export function ApiTokensSection() {
  const { userId } = usePrincipal();
  const mayAll = useMay()("list", "api-tokens");
  const mayRevokeAll = useMayWithAuthority()("revoke", "api-tokens");
  const [all, setAll] = useState(false);
  const loaded = useLoaded(
    async (peer, call) => (await peer.call(listApiTokens, all ? { all: "true" } : {}, call)).items,
    [all],
  );
  const nameOf = useNameOf();
  // A user who exists only at an OpenID provider has no key to sign a token with.
  const mayCreate = userId !== null;
  const resource: typeof tokens = {
    ...tokens,
    ...(mayCreate && { create: createApiToken }),
    mayRemove: (token) => token.state !== "revoked" && (token.userId === userId || mayRevokeAll),
    columns: [
      {
        label: "Name",
        cell: ({ id, name }) => (
          <>
            <b>{name}</b> <code>{id}</code>
          </>
        ),
      },
      ...(all ? [{ label: "User", cell: ({ userName }: ApiTokenView) => <UserName name={userName} /> }] : []),
      { label: "State", cell: ({ state }) => <CredentialBadge state={state} /> },
      { label: "Expires", cell: ({ expiresAt }) => <FromNow timestamp={expiresAt} /> },
      {
        label: "Rights",
        cell: (token) =>
          token.scope === null ? "same as the user" : <FieldValue field="scope" of={token} />,
      },
      { label: "Created on", cell: ({ node }) => nameOf(node) },
    ],
  };
  return (
    <>
      <ResourceList
        resource={resource}
        loaded={loaded}
        label="API tokens"
        empty="No API tokens yet."
        title={all ? "API tokens of all users" : "Your API tokens"}
        lead="For programs and scripts. They send it as a bearer token, and it works on every node of the mesh."
        actions={
          mayCreate && <Button text="Log in a terminal" onClick={() => replaceQuery({ terminal: "login" })} />
        }
      >
        {mayAll && <OwnOrAllChoice all={all} onChange={setAll} />}
      </ResourceList>
      {mayCreate && query.value.has("terminal") && (
        <TerminalLoginDialog onDone={loaded.reload} onClose={() => replaceQuery({ terminal: null })} />
      )}
      <div>
        <DownloadButton path="/api/v2/openapi.json" text="OpenAPI document" />
      </div>
    </>
  );
}

/** Creates an API token for the logged-in user, and shows it once. */
export function CreateApiTokenDialog(callbacks: DialogCallbacks) {
  return <EditDialog resource={{ ...tokens, create: createApiToken }} {...callbacks} />;
}

function CreatedDialog({ token, onClose }: { readonly token: NewApiToken; readonly onClose: () => void }) {
  return (
    <ShownOnceDialog
      title={`API token ${token.name}`}
      warning="Anyone who has this token can use its rights. Treat it like a password."
      label="API token"
      secret={token.token}
      onClose={onClose}
    >
      <p>
        Programs send it in the header <code>Authorization: Bearer TOKEN</code>. The page API, under Programs,
        has examples.
      </p>
    </ShownOnceDialog>
  );
}

/** Logs in `pictl` on a terminal: the user enters the code that it shows, checks the request, and confirms. */
function TerminalLoginDialog({ onDone, onClose }: DialogCallbacks) {
  const client = useClient();
  const [{ code }, field] = useDraft({ code: "" });
  const [password, setPassword] = useState("");
  const [found, setFound] = useState<TerminalLoginView | null>(null);
  const [isDone, setDone] = useState(false);
  if (isDone) {
    return (
      <DoneDialog title="Logged in" onClose={onClose}>
        You can return to the terminal. To log it out, revoke its API token.
      </DoneDialog>
    );
  }
  if (found === null) {
    return (
      <FormDialog
        title="Log in a terminal"
        action="Continue"
        busyText="Checking…"
        disabled={code.trim() === ""}
        onSubmit={async () => setFound(await client.call(findTerminalLogin, { code }))}
        onClose={onClose}
      >
        <Field
          label="Code"
          {...field("code")}
          autoFocus
          placeholder="XXXX-XXXX"
          hint="Shown by pictl login --browser. Enter only a code that you see on your own terminal."
        />
      </FormDialog>
    );
  }
  return (
    <FormDialog
      title="Log in this terminal?"
      action="Log in"
      busyText="Logging in…"
      disabled={password === ""}
      onSubmit={async () => {
        await client.call(approveTerminalLogin, { code, password }, CONFIRMED);
        setDone(true);
        onDone();
      }}
      onClose={onClose}
    >
      <p>
        <b>{found.name}</b> at <code>{found.address}</code> will have all your rights for{" "}
        {found.expiresInDays} days.
      </p>
      {!found.isSameAddress && (
        <p class="problem">
          This request comes from a different computer. If someone else sent you this code, cancel.
        </p>
      )}
      <ConfirmPassword value={password} onInput={setPassword} />
    </FormDialog>
  );
}
