import { CopyField } from "../../components/copy-field.tsx";
import { Panel } from "../../components/panel.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { ReportUrl } from "./report-url.tsx";

/** Shows how to send values to a sensor whose source is the API. */
export function ReportPanel({ device: { channels, name } }: { readonly device: ListedDevice }) {
  const samples = channels.map((channel) => [channel.name, channel.type === "binary" ? 1 : 21.5] as const);
  const pictl = `pictl devices report ${name} ${samples.map((sample) => sample.join("=")).join(" ")}`;
  const curl = [
    `curl ${location.origin}/api/v2/devices/${name}/readings`,
    '-H "Authorization: Bearer $TOKEN"',
    '-H "Content-Type: application/json"',
    `-d '${JSON.stringify({ values: Object.fromEntries(samples) })}'`,
  ].join(" \\\n  ");
  return (
    <Panel title="Send values">
      <div class="stack">
        <CopyField label="pictl command" text={pictl} autoFocus={false} />
        <p>
          Or over HTTP, with an API token that may <code>update</code> <code>device-readings</code>:
        </p>
        <CopyField label="curl command" text={curl} autoFocus={false} />
        <ReportUrl key={name} name={name} />
      </div>
    </Panel>
  );
}
