import {
  getUpdates,
  listDebianUpdates,
  listUpgrades,
  UPGRADE_SUBJECT,
  type UpgradeList,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Panel } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useChangeKey, useLatestOperation } from "../operations/use-operation.ts";
import { NodesLeftPanel } from "../provisioning/nodes-left-panel.tsx";
import { useChanges, useLoaded, useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { CatchUpSection } from "./catch-up-section.tsx";
import { DebianUpdatesPanel } from "./debian/updates-panel.tsx";
import { NodeVersionTable } from "./node-version-table.tsx";
import { packageVersionsOf } from "./package-versions.ts";
import { PackageTable, UploadPackageDialog } from "./packages.tsx";
import { SummaryPanel } from "./summary-panel.tsx";
import { SystemsPanel } from "./systems-panel.tsx";
import { UpdatesPanel } from "./updates/updates-panel.tsx";
import { type UpgradeCallbacks, UpgradeDialog } from "./upgrade-dialog.tsx";

const POLL_EVERY_REFRESHES = 5;

/** Shows whether everything is up to date, and updates Pi-Controller and the operating system. */
export function UpdatesPage() {
  const changeKey = useChangeKey();
  const latest = useLatestOperation(UPGRADE_SUBJECT);
  const loaded = useLoaded(
    (client, call) => client.call(listUpgrades, {}, call),
    [changeKey, latest.value?.endedAt],
  );
  const releaseChanges = useChanges(({ type }) => type.startsWith("upgrades.update."), POLL_EVERY_REFRESHES);
  const releases = usePolled((client, call) => client.call(getUpdates, {}, call), releaseChanges, [
    latest.value?.endedAt,
  ]);
  const debian = usePolled((client, call) => client.call(listDebianUpdates, {}, call), changeKey, [
    latest.value?.endedAt,
  ]);
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  const left = (loaded.value?.items ?? []).filter(({ needsCommand }) => needsCommand).map(({ id }) => id);
  const showStarted: UpgradeCallbacks["onStarted"] = (operation) => {
    latest.replace(operation);
    // Its progress is at the top, which is far from most buttons on a phone. The closing dialog first returns the focus there.
    requestAnimationFrame(() => window.scrollTo({ top: 0 }));
  };
  return (
    <>
      <div class="title">
        <h1>Updates</h1>
        <PageHelp />
      </div>
      <LatestOperation latest={latest} onChange={loaded.reload} />
      {left.length > 0 && <NodesLeftPanel ids={left} />}
      <SummaryPanel debian={debian} releases={releases} versions={loaded} />
      <UpdatesPanel loaded={releases} isRunning={isRunning} onStarted={showStarted} />
      <Panel title="Pi-Controller versions" label="Versions">
        <LoadedContent loaded={loaded}>
          {(list) => (
            <Versions list={list} isRunning={isRunning} onChange={loaded.reload} onStarted={showStarted} />
          )}
        </LoadedContent>
      </Panel>
      <DebianUpdatesPanel loaded={debian} isRunning={isRunning} onStarted={showStarted} />
      <SystemsPanel latest={latest.value} onStarted={showStarted} />
    </>
  );
}

interface Properties {
  readonly list: UpgradeList;
  readonly isRunning: boolean;
  readonly onChange: () => void;
  readonly onStarted: UpgradeCallbacks["onStarted"];
}

function Versions({ list, isRunning, onChange, onStarted }: Properties) {
  const { lost } = useSession();
  const mayUpgrade = useMay()("create", "upgrades");
  const sharing = useSubmission(onChange);
  const [open, setOpen] = useState<"upload" | "upgrade" | null>(null);
  const packages = packageVersionsOf(list);
  const installable = packages.filter(({ isConfirmed }) => isConfirmed).map(({ version }) => version);
  const close = () => setOpen(null);
  return (
    <>
      <NodeVersionTable list={list} sharing={sharing} />
      <h3>Packages</h3>
      <PackageTable packages={packages} onChange={onChange} />
      {list.sharing !== null && (
        <p class={list.sharing.state === "failed" ? "problem" : "muted"} role="status">
          {list.sharing.reason ?? "A node is packaging its version. This can take several minutes."}
        </p>
      )}
      <SubmissionError of={sharing} />
      {mayUpgrade && (
        <div class="toolbar">
          {installable.length > 0 && (
            <Button
              text="Upgrade…"
              look="primary"
              disabled={isRunning || lost.value}
              onClick={() => setOpen("upgrade")}
            />
          )}
          <Button text="Upload a package" disabled={lost.value} onClick={() => setOpen("upload")} />
        </div>
      )}
      <CatchUpSection list={list} onChange={onChange} />
      {open === "upload" && <UploadPackageDialog onDone={onChange} onClose={close} />}
      {open === "upgrade" && <UpgradeDialog versions={installable} onStarted={onStarted} onClose={close} />}
    </>
  );
}
