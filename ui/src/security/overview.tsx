import { Fingerprint } from "../components/badges.tsx";
import { Facts, List, Panel } from "../components/panel.tsx";
import { FromNow } from "../components/time.tsx";
import { useIdentity, useMayWithAuthority, usePrincipal } from "../context.ts";
import { securityPath } from "./paths.ts";
import { ruleText } from "./roles/rules.ts";
import { SecondFactorPanel } from "./second-factor/account-panel.tsx";
import { shownSections } from "./sections.ts";

/** The user's identity and rights, with links to common tasks. */
export function Overview() {
  const { userId } = usePrincipal();
  return (
    <>
      {userId !== null && <SecondFactorPanel />}
      <div class="columns">
        <You />
        <ThisNode />
      </div>
      <Tasks />
    </>
  );
}

function You() {
  const principal = usePrincipal();
  const rules = principal.rules.map(ruleText);
  return (
    <Panel title="You">
      <Facts
        facts={[
          ["User name", <b key="name">{principal.userName}</b>],
          ["Roles", principal.roles.join(", ") || "none"],
          ["Logged in with", viaTexts[principal.via]],
          principal.idleExpiresAt !== null && [
            "Expires if not used",
            <FromNow key="idle" timestamp={principal.idleExpiresAt} />,
          ],
          principal.expiresAt !== null && [
            "Expires at the latest",
            <FromNow key="end" timestamp={principal.expiresAt} />,
          ],
          ["Rights", rules.length === 0 ? "log in only" : <List key="rules" look="plain" items={rules} />],
          [
            "Mesh authority",
            principal.canUnseal
              ? "Your password unlocks the mesh authority: you can approve and revoke nodes, and manage users."
              : "Your password does not unlock the mesh authority.",
          ],
        ]}
      />
    </Panel>
  );
}

const viaTexts = {
  session: "password",
  oidc: "OpenID provider",
  "api-token": "API token",
  "unix-group": "Unix group",
  job: "job's token",
  tablet: "tablet's key",
  jwt: "short-lived token",
  "client-certificate": "client certificate",
} as const;

function ThisNode() {
  const status = useIdentity().status.value;
  const mayLeave = useMayWithAuthority()("revoke", "nodes");
  if (status === null) return null;
  return (
    <Panel title="This node">
      <Facts
        facts={[
          ["Mesh", <b key="mesh">{status.meshDisplayName ?? status.meshName}</b>],
          ["Node", status.nodeName],
          ["Fingerprint", <Fingerprint key="fingerprint" text={status.fingerprint} />],
          ["Login provider", status.oidc === null ? "not set up" : status.oidc.label],
        ]}
      />
      {mayLeave && (
        <p class="muted">
          To remove this node from the mesh, open <a href="mesh">Mesh settings</a>. To revoke another node,
          open its page.
        </p>
      )}
    </Panel>
  );
}

const tasks = [
  ["certificates", "Make your browser trust the mesh, to avoid certificate warnings."],
  ["join-tokens", "Let newly flashed cards join automatically."],
  ["users", "Add users and set their roles."],
  ["api-tokens", "Give programs and scripts access."],
  ["audit", "See who changed what, and which requests were refused."],
] as const;

function Tasks() {
  const shown = shownSections(usePrincipal());
  const links = tasks
    .filter(([section]) => shown.includes(section))
    .map(([section, text]) => <a href={securityPath(section)}>{text}</a>);
  return (
    <Panel title="Common tasks">
      <List look="bullets" items={links} />
    </Panel>
  );
}
