import { type AppView, readAppLogs } from "@pi-controller/apps/contract";
import { useMemo, useRef, useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Panel } from "../../../components/panel.tsx";
import { formatTime } from "../../../format/time.ts";
import { ALL, asChoices, InlineSelect } from "../../../forms/fields.tsx";
import { saveText } from "../../../forms/files.tsx";
import { filledIn } from "../../../forms/filled-in.ts";
import { PauseButton } from "../../../logs/log-lines.tsx";
import { useNameOf, useSession } from "../../../session/session-context.ts";
import { usePolled } from "../../../session/use-polled.ts";
import { LogText } from "../../../workloads/log-text.tsx";
import { type AppLog, logText, MAX_LINES, withPage } from "./app-log.ts";

/** The merged logs of an app's services. */
export function LogPanel({ app }: { readonly app: AppView }) {
  const nameOf = useNameOf();
  const [service, setService] = useState("");
  const [node, setNode] = useState("");
  const [isPaused, setIsPaused] = useState(false);
  const services = new Set(app.instances.flatMap((instance) => instance.services.map(({ name }) => name)));
  // A choice ends when its service or node leaves the app.
  const filter = {
    service: services.has(service) ? service : "",
    node: app.nodes.includes(node) ? node : "",
  };
  return (
    <Panel title="Logs">
      <div class="toolbar">
        <InlineSelect
          label="Service"
          value={filter.service}
          choices={[ALL, ...asChoices([...services])]}
          onChange={setService}
        />
        {app.nodes.length > 1 && (
          <InlineSelect
            label="Node"
            value={filter.node}
            choices={[ALL, ...app.nodes.map((id) => [id, nameOf(id)] as const)]}
            onChange={setNode}
          />
        )}
        <PauseButton isPaused={isPaused} onChange={setIsPaused} />
      </div>
      <FollowedLog key={`${filter.service} ${filter.node}`} app={app} {...filter} isPaused={isPaused} />
    </Panel>
  );
}

interface Properties {
  readonly app: AppView;
  /** Empty for all. */
  readonly service: string;
  readonly node: string;
  readonly isPaused: boolean;
}

function FollowedLog({ app: { name, nodes }, service, node, isPaused }: Properties) {
  const session = useSession();
  const nameOf = useNameOf();
  // The session does not refresh while the tab is hidden, so the log is not read either.
  const round = useRef(0);
  if (!isPaused) round.current = session.refreshes.value;
  const shown = useRef<AppLog | null>(null);
  const loaded = usePolled(async (client, call) => {
    const log = shown.current;
    const input = { name, ...filledIn({ service, node, cursor: log?.cursor }) };
    return withPage(log, await client.call(readAppLogs, log ? { ...input, limit: MAX_LINES } : input, call));
  }, String(round.current));
  shown.current = loaded.value;
  const textOf = (timeOf: (timestamp: string) => string) =>
    logText(loaded.value?.items ?? [], { timeOf, nameOf: nodes.length > 1 ? nameOf : undefined });
  const text = useMemo(() => textOf((at) => formatTime(Date.parse(at), session.wallClock())), [loaded.value]);
  return (
    <LoadedContent loaded={loaded}>
      {({ unreachable }) => (
        <>
          {unreachable.length > 0 && (
            <p class="problem">No answer from {unreachable.map(nameOf).join(", ")}.</p>
          )}
          <LogText text={text || "The log is empty."} />
          <Button
            text="Download"
            icon="download"
            disabled={text === ""}
            onClick={() => saveText(`${name}.log`, `${textOf((at) => at)}\n`)}
          />
        </>
      )}
    </LoadedContent>
  );
}
