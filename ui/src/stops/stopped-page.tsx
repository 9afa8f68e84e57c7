import type { StopList } from "@pi-controller/pins/contract";
import { StartPage } from "../components/pages.tsx";
import { stopResult } from "./stop-result.ts";
import { UnprotectedDevices } from "./unprotected-devices.tsx";

/** What the stop page shows once a node has answered. */
export function StoppedPage({ stopped }: { readonly stopped: StopList }) {
  const { text, title } = stopResult(stopped);
  return (
    <StartPage title={title}>
      <p role="status">{text} Nodes that are down stop their outputs as soon as they reconnect.</p>
      <UnprotectedDevices list={stopped} />
      <p>
        <a class="button" href="./">
          Open Pi-Controller
        </a>
      </p>
    </StartPage>
  );
}
