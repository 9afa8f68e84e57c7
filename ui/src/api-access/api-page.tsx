import { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { Icon } from "../components/icon.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { TitledPage } from "../components/pages.tsx";
import { Section } from "../components/panel.tsx";
import { usePrincipal } from "../context.ts";
import { DownloadButton } from "../forms/download-button.tsx";
import { ownUrl } from "../route/location.ts";
import { CreateApiTokenDialog } from "../security/api-tokens-section.tsx";
import { securityPath } from "../security/paths.ts";
import { useLoaded, useNodes } from "../session/session-context.ts";
import { programOrigin } from "./address.ts";
import { firstCalls, type Snippet, setUpCommands } from "./snippets.ts";
import "./api-access.css";

/** Takes a user from nothing to a first call from their own computer. */
export function ApiPage() {
  const apiUrls = useNodes().find(({ self }) => self)?.apiUrls ?? [];
  const calls = firstCalls(programOrigin(new URL(`${ownUrl}/`), apiUrls));
  const content = (
    <>
      <TokenSection />
      <TerminalSection />
      <div class="first-calls">
        {calls.map(({ snippets, ...section }) => (
          <Section key={section.title} {...section}>
            {snippets.map((snippet) => (
              <Code key={snippet.label} {...snippet} />
            ))}
          </Section>
        ))}
      </div>
    </>
  );
  return <TitledPage title="API" content={content} />;
}

function TokenSection() {
  const [creating, setCreating] = useState(false);
  // A user who exists only at an OpenID provider has no key to sign a token with.
  const mayCreate = usePrincipal().userId !== null;
  return (
    <Section
      title="Create a token"
      lead={
        mayCreate
          ? "Programs send it with every request. It works on every node of the mesh."
          : "Tokens need an account in this mesh. Ask an admin for one."
      }
      actions={
        mayCreate && (
          <Button text="New API token" icon="plus" look="primary" onClick={() => setCreating(true)} />
        )
      }
    >
      <div class="others">
        <a class="button" href={securityPath("api-tokens")}>
          Your API tokens
        </a>
        <DownloadButton path="/api/v2/openapi.json" text="OpenAPI document" />
      </div>
      {creating && <CreateApiTokenDialog onDone={() => {}} onClose={() => setCreating(false)} />}
    </Section>
  );
}

function TerminalSection() {
  const root = useLoaded((_client, { signal }) => fetchRoot(signal));
  return (
    <Section
      title="Set up your terminal"
      lead="This saves the mesh’s root certificate, and asks for your token. Run the examples below in the same terminal."
      actions={
        <a class="button" href="root.pem" download="root.pem">
          <Icon name="download" /> root.pem
        </a>
      }
    >
      <LoadedContent loaded={root}>
        {(pem) => <Code label="Paste into bash or zsh, in your project’s folder" text={setUpCommands(pem)} />}
      </LoadedContent>
    </Section>
  );
}

function Code({ label, text }: Snippet) {
  return (
    <div class="snippet">
      <p aria-hidden="true">{label}</p>
      <CopyField label={label} text={text} autoFocus={false} isCode />
    </div>
  );
}

/** @throws MeshError UNAVAILABLE */
async function fetchRoot(signal: AbortSignal | undefined): Promise<string> {
  const text = await fetch(`${ownUrl}/root.pem`, { signal: signal ?? null })
    .then((response) => response.text())
    .catch(() => "");
  // It becomes part of a command, so nothing else may pass, such as the error page of a proxy.
  if (/^(-----BEGIN CERTIFICATE-----\n([\w+/=]{4,}\n)+-----END CERTIFICATE-----\n?)+$/.test(text))
    return text;
  throw new MeshError(
    signal?.aborted === true ? "CANCELLED" : "UNAVAILABLE",
    "The node did not send its root certificate",
  );
}
