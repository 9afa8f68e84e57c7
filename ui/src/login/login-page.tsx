import { type LoginRequest, MeshError, problemText } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { ClockNotice, StorageNotice } from "../components/notices.tsx";
import { lazyPage, StartPage } from "../components/pages.tsx";
import { useClient, useIdentity } from "../context.ts";
import { Checkbox, Field, PasswordField } from "../forms/fields.tsx";
import { Form } from "../forms/form.tsx";
import type { EndReason } from "../identity/phase.ts";
import { CodeStep } from "./code-step.tsx";
import { lastProviderError, rememberPage } from "./return-path.ts";

const reasons: Readonly<Record<EndReason, string>> = {
  "logged-out": "You are logged out.",
  elsewhere: "You were logged out in another tab.",
  disabled: "Your account has been disabled. An admin can enable it again.",
  expired: "Your session has ended. Log in to continue where you left off.",
};

const RecoveryPage = lazyPage(async () => (await import("./recovery-page.tsx")).RecoveryPage);

/** The URL stays unchanged, so the requested page appears after the login. */
export function LoginPage() {
  const identity = useIdentity();
  const [step, setStep] = useState<"login" | "recovery" | "recovered">("login");
  const onDone = (userName: string) => {
    identity.lastUserName.value = userName;
    setStep("recovered");
  };
  if (step === "recovery") return <RecoveryPage onDone={onDone} onBack={() => setStep("login")} />;
  const reason = identity.ended.value;
  const notice =
    step === "recovered" ? "Your password is reset. Log in with the new one." : reason && reasons[reason];
  return <LoginForm notice={notice} onRecover={() => setStep("recovery")} />;
}

/** The peer checks the rest. The request's schema would bring zod into the first load. */
function requireFilledIn({ password, userName }: LoginRequest): void {
  const fields = [
    ...(userName === "" ? [{ field: "userName", message: "enter your user name" }] : []),
    ...(password === "" ? [{ field: "password", message: "enter your password" }] : []),
  ];
  if (fields.length > 0)
    throw new MeshError("INVALID_ARGUMENT", `Invalid login: ${problemText(fields)}`, { fields });
}

function LoginForm({
  notice,
  onRecover,
}: {
  readonly notice: string | null;
  readonly onRecover: () => void;
}) {
  const identity = useIdentity();
  const [userName, setUserName] = useState(identity.lastUserName.value);
  const [password, setPassword] = useState("");
  const [remember, setRemember] = useState(false);
  /** A request whose password was right, and that needs a code. */
  const [pending, setPending] = useState<LoginRequest | null>(null);
  const status = identity.status.value;
  const meshName = status?.meshDisplayName ?? status?.meshName ?? null;
  const rememberDays = status?.rememberDays ?? 0;
  const login = async () => {
    const request = { userName: userName.trim(), password, ...(remember && { remember }) };
    requireFilledIn(request);
    try {
      await identity.login(request);
    } catch (error) {
      if (!(error instanceof MeshError) || error.details.fields?.[0]?.field !== "code") throw error;
      setPending(request);
    } finally {
      setPassword("");
    }
  };
  const title = meshName === null ? "Log in" : `Log in to ${meshName}`;
  if (pending !== null) {
    return (
      <StartPage title={title}>
        <ClockNotice />
        <section class="panel" aria-label="Second factor">
          <CodeStep
            onSubmit={(code) => identity.login({ ...pending, code })}
            onBack={() => setPending(null)}
          />
        </section>
        <p class="muted">
          <Button text="Lost your phone and recovery codes?" look="inline" onClick={onRecover} />
        </p>
      </StartPage>
    );
  }
  return (
    <StartPage title={title}>
      {notice !== null && (
        <p class="notice" role="status">
          {notice}
        </p>
      )}
      <ClockNotice />
      <StorageNotice />
      <section class="panel" aria-label="Log in">
        <Form action="Log in" busyText="Logging in…" onSubmit={login}>
          <Field
            label="User name"
            value={userName}
            onInput={setUserName}
            autoFocus={userName === ""}
            autoComplete="username"
            name="userName"
          />
          <PasswordField
            label="Password"
            value={password}
            onInput={setPassword}
            autoFocus={userName !== ""}
            kind="current-password"
            name="password"
          />
          {rememberDays > 0 && (
            <Checkbox value={remember} onChange={setRemember}>
              Keep me logged in for {rememberDays === 1 ? "a day" : `${rememberDays} days`}
            </Checkbox>
          )}
        </Form>
        <OidcButton />
      </section>
      <p class="muted">
        You are on node <b>{status?.nodeName}</b>. Your account works on every node of the mesh.{" "}
        <Button text="Forgot your password?" look="inline" onClick={onRecover} />
      </p>
      {/* An installed page has no address bar, and on an iPad it does not share Safari's storage. The target bypasses the router. */}
      <p class="muted">
        <a href="tablet" target="_self">
          Use as a wall tablet
        </a>
      </p>
    </StartPage>
  );
}

/** The link to the OpenID provider, if one is configured, and the error of the last attempt. */
function OidcButton() {
  const client = useClient();
  const oidc = useIdentity().status.value?.oidc ?? null;
  const error = lastProviderError();
  if (oidc === null && error === "") return null;
  return (
    <div class="rows">
      <Problem text={error || null} />
      {oidc !== null && (
        <>
          <p class="muted">or</p>
          <a class="button" href={client.session.oidcLoginUrl} onClick={rememberPage}>
            {oidc.label} <Icon name="external" />
          </a>
        </>
      )}
    </div>
  );
}
