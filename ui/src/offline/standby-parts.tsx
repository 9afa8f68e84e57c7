import type { Client } from "@pi-controller/client";
import type { StopList } from "@pi-controller/pins/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Icon } from "../components/icon.tsx";
import { Banner, ReloadAdvice } from "../components/notices.tsx";
import { FormDialog } from "../forms/form.tsx";
import { path } from "../route/location.ts";
import { stopOutputs } from "../stops/stop-elsewhere.ts";
import { stopResult } from "../stops/stop-result.ts";
import { UnprotectedDevices } from "../stops/unprotected-devices.tsx";
import { browserClock } from "../time/page-clock.ts";
import { ageText, type Snapshot } from "./snapshot.ts";

interface BannerProperties {
  readonly snapshot: Snapshot;
  readonly isOverview: boolean;
  /** The name of the node that the tiles work through; undefined while they are old. */
  readonly through: string | undefined;
  readonly step: "connecting" | "searching" | "failed";
  /** Set if the user can log in at this address. */
  readonly onLogin: (() => void) | undefined;
}

/** Says whether the tiles are current, and how to get to the rest of the UI. */
export function StandbyBanner({ isOverview, onLogin, snapshot, step, through }: BannerProperties) {
  const { currentAtMs, home, others, rooms } = snapshot;
  const trouble = navigator.onLine ? `${home.name} is not responding.` : "This device is offline.";
  const meanwhile = isOverview
    ? `This is the mesh as ${through} sees it.`
    : `Your devices work through ${through} meanwhile.`;
  const search = {
    connecting: "",
    searching: "Looking for another node…",
    failed: others.length > 0 ? "No other node answers either. Still trying." : "Still trying.",
  };
  return (
    <Banner kind={through !== undefined || step === "connecting" ? "info" : "bad"} label="Connection">
      <div>
        {/* The age is outside the status, which screen readers would otherwise repeat every second. */}
        <p role="status">
          <strong>{step === "connecting" ? `Connecting to ${home.name}…` : trouble}</strong>{" "}
          {through === undefined ? search[step] : meanwhile}
        </p>
        {through === undefined && rooms.length > 0 && (
          <p>These values are from {ageText(currentAtMs, browserClock.now())}, and may have changed.</p>
        )}
        {step !== "connecting" && (
          <details>
            <summary>Other options</summary>
            {others.length > 0 && (
              <p class="others">
                <span>For all other pages, log in on another node:</span>
                {others.map(({ id, name, url }) => (
                  <a key={id} class="button" href={url + path.value}>
                    {name} <Icon name="external" />
                  </a>
                ))}
              </p>
            )}
            <ReloadAdvice />
          </details>
        )}
      </div>
      {onLogin !== undefined && <Button text="Log in" onClick={onLogin} />}
    </Banner>
  );
}

/** That of the header needs a stop pass, which soon expires. */
export function StandbyStopButton({ onClick }: { readonly onClick: () => void }) {
  return (
    <button type="button" class="danger stop-button" onClick={onClick}>
      <Icon name="stop" /> Stop outputs
      <span class="visually-hidden">: emergency stop</span>
    </button>
  );
}

interface StopProperties {
  /** The client of the node that works at this moment. @throws MeshError if there is none */
  readonly client: () => Pick<Client, "call">;
  readonly onClose: () => void;
}

/** Confirms the emergency stop, and shows its result. */
export function StandbyStopDialog({ client, onClose }: StopProperties) {
  const [stopped, setStopped] = useState<StopList | null>(null);
  if (stopped !== null) {
    const { text, title } = stopResult(stopped);
    return (
      <Dialog title={title} onClose={onClose}>
        <p role="status">{text}</p>
        <UnprotectedDevices list={stopped} />
        <div class="actions">
          <Button text="Done" look="primary" autoFocus onClick={onClose} />
        </div>
      </Dialog>
    );
  }
  return (
    <FormDialog
      title="Stop all outputs?"
      action="Stop all outputs"
      busyText="Stopping…"
      danger
      onSubmit={async () => setStopped(await stopOutputs(client(), { node: null, reason: "" }))}
      onClose={onClose}
    >
      <p>
        All outputs go to their safe state, and cannot be changed until somebody logs in and clears the stop.
        Nodes that are down stop their outputs as soon as they reconnect.
      </p>
    </FormDialog>
  );
}
