import {
  CHECK_TIMEOUT_MS,
  checkUpdates,
  planUpdate,
  type ReleaseView,
  startUpdate,
  type UpdateStatus,
  updateSummary,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { LoadedContent, Problem } from "../../components/loaded-content.tsx";
import { Facts, Panel } from "../../components/panel.tsx";
import { Ago } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useControls } from "../../resources/use-controls.tsx";
import { type Loaded, useSession } from "../../session/session-context.ts";
import { useRollout } from "../rollout-fields.tsx";
import { PlannedUpgradeDialog, type UpgradeCallbacks } from "../upgrade-dialog.tsx";
import { updateSource } from "./update-source.tsx";
import "./updates.css";

const PATIENTLY = { timeoutMs: CHECK_TIMEOUT_MS };

interface Properties extends Pick<UpgradeCallbacks, "onStarted"> {
  readonly loaded: Loaded<UpdateStatus>;
  /** Whether an upgrade of any kind is running. Only one can run at a time. */
  readonly isRunning: boolean;
}

/** Shows whether there is a new release and what is new in it, and upgrades to it. */
export function UpdatesPanel({ isRunning, loaded, onStarted }: Properties) {
  return (
    <Panel title="New releases" manual="guides/updates#new-releases">
      <LoadedContent loaded={loaded}>
        {(status) => (
          <div class="stack">
            <Status status={status} />
            <Actions status={status} isRunning={isRunning} onChange={loaded.reload} onStarted={onStarted} />
          </div>
        )}
      </LoadedContent>
    </Panel>
  );
}

function Fingerprint({ digits }: { readonly digits: string }) {
  return <code>{digits.replace(/.{4}(?!$)/g, "$& ")}</code>;
}

function Status({ status }: { readonly status: UpdateStatus }) {
  const { address, checkedAt, checkedBy, enabled, keyFingerprint, problem, release, warning } = status;
  if (!enabled) return <p class="muted">{updateSummary(status)}</p>;
  return (
    <>
      <p>
        <b>{updateSummary(status)}</b>
      </p>
      <Problem text={problem && `The last check failed. ${problem}.`} manual="guides/updates#failed-checks" />
      <Problem text={warning && `${warning}.`} />
      {release !== null && release.outdatedNodes.length > 0 && <Changes release={release} />}
      <Facts
        facts={[
          checkedAt !== null && [
            "Checked",
            <>
              <Ago timestamp={checkedAt} />, by {checkedBy}
            </>,
          ],
          address !== null && ["Address", address],
          keyFingerprint !== null && ["Key", <Fingerprint key="key" digits={keyFingerprint} />],
          status.rootFingerprint !== undefined && [
            "Root key",
            <Fingerprint key="root" digits={status.rootFingerprint} />,
          ],
        ]}
      />
    </>
  );
}

function Changes({ release: { changes } }: { readonly release: ReleaseView }) {
  return (
    <>
      {changes.map(({ text, version }) => (
        <div key={version}>
          <h3>New in {version}</h3>
          <div class="release-changes" role="region" aria-label={`New in ${version}`} tabIndex={0}>
            {text}
          </div>
        </div>
      ))}
    </>
  );
}

interface ActionsProperties extends Pick<Properties, "onStarted"> {
  readonly status: UpdateStatus;
  readonly isRunning: boolean;
  readonly onChange: () => void;
}

function Actions({ status, isRunning, onChange, onStarted }: ActionsProperties) {
  const { enabled, release } = status;
  const client = useClient();
  const { lost } = useSession();
  const mayUpgrade = useMay()("create", "upgrades");
  const checking = useSubmission(onChange);
  // The dialog keeps the version that the user has read about, even if a newer one is found meanwhile.
  const [chosen, setChosen] = useState<string | null>(null);
  const check = () => void checking.run(() => client.call(checkUpdates, {}, PATIENTLY));
  const controls = useControls(updateSource(check), { onChange });
  if (!mayUpgrade) return null;
  return (
    <>
      <SubmissionError of={checking} />
      <div class="toolbar">
        {release !== null && release.outdatedNodes.length > 0 && (
          <Button
            text={`Upgrade to ${release.version}…`}
            look="primary"
            disabled={isRunning || lost.value}
            onClick={() => setChosen(release.version)}
          />
        )}
        {enabled ? (
          <>
            <Button
              text={checking.busy ? "Checking…" : "Check for a release"}
              disabled={checking.busy || lost.value}
              onClick={check}
            />
            {controls.of(status)}
          </>
        ) : (
          controls.general
        )}
      </div>
      {controls.rest}
      {chosen !== null && (
        <UpdateDialog version={chosen} onStarted={onStarted} onClose={() => setChosen(null)} />
      )}
    </>
  );
}

function UpdateDialog({ version, ...dialog }: UpgradeCallbacks & { readonly version: string }) {
  const { fields, rollout } = useRollout();
  const wanted = { version, ...rollout };
  return (
    <PlannedUpgradeDialog
      title={`Upgrade to ${version}`}
      chosen={JSON.stringify(wanted)}
      plan={(client, call) => client.call(planUpdate, wanted, call)}
      start={(client, password) => client.call(startUpdate, { ...wanted, password }, PATIENTLY)}
      {...dialog}
    >
      <p>
        The release is downloaded and verified first. The nodes then take turns, and one on which it fails
        rolls back.
      </p>
      {fields}
    </PlannedUpgradeDialog>
  );
}
