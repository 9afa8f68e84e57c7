import {
  displayNameSchema,
  parseInput,
  type SessionStatus,
  setupRequestSchema,
  toMeshName,
  userNamesOf,
} from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { useIdentity } from "../context.ts";
import { useDraft } from "../forms/fields.tsx";
import { Form, Lockout, useLocked } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { NewPassword, newPasswordProblem } from "../forms/new-password.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { browserClock } from "../time/page-clock.ts";
import { browserTimeZone } from "../time-zone/browser-time-zone.ts";
import { TimeZoneField } from "../time-zone/time-zone-field.tsx";
import { CodeField } from "./code-field.tsx";
import { codeInUrl } from "./code-in-url.ts";
import { readSetupCode } from "./setup-code.ts";

interface Properties {
  /** The set-up code, if the node has given it for the Pi's login. Otherwise the form asks for it. */
  readonly knownCode: string | null;
  readonly status: SessionStatus;
}

/** Creates a mesh and its first admin. The set-up code proves that the user owns the node. */
export function CreateMeshForm({ knownCode, status }: Properties) {
  const identity = useIdentity();
  const submission = useSubmission();
  const [code, setCode] = useState(codeInUrl.value);
  const [{ meshName, nodeName, timeZone, userName }, field] = useDraft({
    meshName: "Home",
    nodeName: status.nodeName,
    timeZone: browserTimeZone(),
    userName: "admin",
  });
  const [entry, setEntry] = useState({ password: "", repeated: "" });
  const lockedUntil = useLockFromStatus(status);
  const locked = useLocked(lockedUntil);
  const entered = readSetupCode(knownCode ?? code);
  useEffect(() => {
    if (codeInUrl.value !== "") setCode(codeInUrl.value);
  }, [codeInUrl.value]);

  const create = async () => {
    const user = userNamesOf(userName);
    const request = {
      code: entered.state === "complete" ? entered.code : "",
      meshName: toMeshName(meshName),
      meshDisplayName: meshName,
      nodeName: nodeName.trim(),
      timeZone,
      userName: user.name,
      userDisplayName: user.displayName,
      password: entry.password,
    };
    await identity.claim(parseInput(setupRequestSchema, request, "setup"));
  };
  return (
    <Form
      action="Create mesh"
      busyText="Creating the mesh…"
      submission={submission}
      disabled={locked || entered.state !== "complete" || newPasswordProblem(entry) !== null}
      onSubmit={create}
    >
      {lockedUntil !== null && submission.lockedUntil === null && (
        <Lockout until={lockedUntil} what="Too many wrong set-up codes." />
      )}
      {knownCode === null ? (
        <CodeField value={code} onInput={setCode} autoFocus={code === ""} />
      ) : (
        <p role="status">This Raspberry Pi is yours. Now name the mesh, and choose a new login for it.</p>
      )}
      <NameField
        label="Mesh name"
        schema={displayNameSchema}
        {...field("meshName", "meshDisplayName")}
        hint="For example Home, Workshop or Greenhouse."
      />
      <NameField label="Node name" {...field("nodeName")} />
      <TimeZoneField {...field("timeZone")} hint="For schedules, rules, alerts and history." />
      <NameField
        label="User name"
        schema={displayNameSchema}
        {...field("userName")}
        autoComplete="username"
        hint="For logging in on every node of the mesh."
      />
      <NewPassword
        label="Password"
        entry={entry}
        onChange={setEntry}
        context={[meshName, nodeName, userName]}
        name="password"
      />
      <p class="hint">
        Next you get an emergency kit to print. You need it if you ever forget this password.
      </p>
    </Form>
  );
}

/** The end of the node's lockout as monotonic time, converted from the node's own clock. */
function useLockFromStatus(status: SessionStatus): number | null {
  const now = useIdentity().peerNow();
  const until = status.lockedUntil;
  if (until === null || now === null) return null;
  const remainingMs = Date.parse(until) - now;
  return remainingMs > 0 ? browserClock.monotonic() + remainingMs : null;
}
