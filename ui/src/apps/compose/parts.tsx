// Small parts that the pages of Compose apps share.
import "./compose.css";
import type { AppState, AppSummary } from "@pi-controller/apps/contract";
import type { CallOptions } from "@pi-controller/client";
import { listApps } from "@pi-controller/client/routes";
import type { MembershipState, NodeView } from "@pi-controller/schema";
import { Icon, type IconName } from "../../components/icon.tsx";
import { List } from "../../components/panel.tsx";
import { useMay } from "../../context.ts";
import { compareText } from "../../format/names.ts";
import { nodePath } from "../../nodes/paths.ts";
import { type Loaded, useChanges, useNameOf, useNodes } from "../../session/session-context.ts";
import { usePolled } from "../../session/use-polled.ts";
import { deploymentPath } from "../paths.ts";
import { composeAppPath } from "./paths.ts";

/** For calls that wait for Docker or a registry, on a node that may be slow. */
export const WAITS_FOR_DOCKER: CallOptions = { timeoutMs: 300_000 };

const looks: Readonly<Record<AppState, { readonly tone: MembershipState; readonly icon: IconName }>> = {
  pending: { tone: "unknown", icon: "pause" },
  starting: { tone: "unknown", icon: "play" },
  running: { tone: "alive", icon: "alive" },
  unhealthy: { tone: "dead", icon: "suspect" },
  crashing: { tone: "dead", icon: "dead" },
  stopped: { tone: "left", icon: "square" },
  unknown: { tone: "unknown", icon: "unknown" },
};

export function AppBadge({ state }: { readonly state: AppState }) {
  const { icon, tone } = looks[state in looks ? state : "unknown"];
  return (
    <span class={`badge badge-${tone}`}>
      <Icon name={icon} />
      {state}
    </span>
  );
}

export function NewerImageTag() {
  return <span class="tag">newer image</span>;
}

/** Opens an app in a new tab, which learns nothing about this page. Anything but a web address stays text. */
export function AppLink({ url }: { readonly url: string }) {
  if (!/^https?:\/\//.test(url)) return <span>{url}</span>;
  return (
    <a class="app-link" href={url} target="_blank" rel="noopener noreferrer">
      {url.replace(/\/$/, "")}
      <Icon name="external" />
    </a>
  );
}

export function AppLinks({ urls }: { readonly urls: readonly string[] }) {
  return <List look="plain" items={urls.map((url) => <AppLink key={url} url={url} />)} />;
}

/** An app's name, as a link to its page. */
export function AppName({ app: { kind, name } }: { readonly app: Pick<AppSummary, "kind" | "name"> }) {
  return <a href={kind === "compose" ? composeAppPath(name) : deploymentPath(name)}>{name}</a>;
}

export function NodeLink({ id }: { readonly id: string }) {
  const name = useNameOf()(id);
  return useMay()("list", "nodes") ? <a href={nodePath(id)}>{name}</a> : <span>{name}</span>;
}

/** The contents of a table cell, one text per line. Nothing without texts, so that a phone hides the cell. */
export function lines(texts: readonly string[]) {
  return texts.length > 0 && <List look="plain" items={texts} />;
}

/** The nodes that run Pi-Controller, by name. */
export function usePeers(): readonly NodeView[] {
  return useNodes()
    .filter(({ kind }) => kind === "peer")
    .toSorted((one, other) => compareText(one.name, other.name));
}

/** The `changes` argument for `usePolled`. Refreshes stop while the tab is hidden. */
export function useComposeChanges(everyRefreshes: number): string {
  return useChanges(({ type }) => /^(apps|operation)\./.test(type), everyRefreshes);
}

/** The apps of both kinds. */
export function useApps(everyRefreshes: number): Loaded<readonly AppSummary[]> {
  return usePolled<readonly AppSummary[]>(
    async (client, call) => (await client.call(listApps, {}, call)).items,
    useComposeChanges(everyRefreshes),
  );
}
