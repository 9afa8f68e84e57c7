import { dismissProblem, restoreProblem } from "@pi-controller/client/routes";
import type { ProblemDescription, ProblemView } from "@pi-controller/problems/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { Icon } from "../components/icon.tsx";
import { lazyDialog, lazyPage } from "../components/pages.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay, usePrincipal } from "../context.ts";
import { Named } from "../devices/live/named.tsx";
import { DEVICES_PATH } from "../devices/paths.ts";
import { useFeaturePages } from "../features/parts.tsx";
import { type Submission, SubmissionError, useSubmission } from "../forms/submission.tsx";
import { mayOpenPath } from "../route/route.ts";
import { ProblemRow } from "./problem-row.tsx";

const BrowserZoneButton = lazyPage(
  async () => (await import("../time-zone/browser-zone-button.tsx")).BrowserZoneButton,
  null,
);

const ConflictDialog = lazyDialog(async () => (await import("./conflict-dialog.tsx")).ConflictDialog);

interface Properties {
  readonly problem: ProblemView;
  /** Called after the user has dismissed, restored or solved it. */
  readonly onChange: () => void;
  /** Shows a text that must outlast the entry. */
  readonly onNote: (text: string) => void;
}

/** A problem, with its effects and its buttons. */
export function ProblemItem({ problem, onChange, onNote }: Properties) {
  const { dismissed, effects, key, remedy, severity, text, title } = problem;
  const may = useMay();
  const submission = useSubmission(onChange);
  const [isOpen, setOpen] = useState(severity === "critical" || dismissed !== null);
  const mayDismiss = may("update", "alert-messages");
  const hasDetails = mayDismiss || text !== "" || remedy !== "" || effects.length > 0;
  const actions = (
    <>
      {key === "time zone" && may("update", "mesh") && (
        <BrowserZoneButton submission={submission} onNote={onNote} />
      )}
      <ConflictButton problem={problem} onChange={onChange} />
      {mayDismiss && <DismissalButton problem={problem} submission={submission} />}
      {hasDetails && <Toggle title={title} isOpen={isOpen} onChange={setOpen} />}
    </>
  );
  return (
    <ProblemRow
      severity={severity}
      title={<Title problem={problem} />}
      actions={actions}
      isFolded={!isOpen && submission.error === null}
    >
      <Explanation problem={problem} />
      {dismissed !== null && (
        <p>
          Dismissed by {dismissed.by} <Ago timestamp={dismissed.at} />.
        </p>
      )}
      {effects.length > 0 && <Effects effects={effects} />}
      <SubmissionError of={submission} />
    </ProblemRow>
  );
}

interface ToggleProperties {
  readonly title: string;
  readonly isOpen: boolean;
  readonly onChange: (isOpen: boolean) => void;
}

/** Unfolds an entry on a phone. Wider screens always show the details. */
function Toggle({ title, isOpen, onChange }: ToggleProperties) {
  return (
    <button
      type="button"
      class="problem-toggle"
      aria-label={`Details: ${title}`}
      aria-expanded={isOpen}
      onClick={() => onChange(!isOpen)}
    >
      <Icon name={isOpen ? "up" : "down"} />
    </button>
  );
}

/** Renders nothing unless the problem is a lost edit. */
function ConflictButton({ onChange, problem: { key, title } }: Pick<Properties, "onChange" | "problem">) {
  const [isOpen, setOpen] = useState(false);
  const [, id] = /^conflict (\w+)$/.exec(key) ?? [];
  if (id === undefined) return null;
  return (
    <>
      <Button text="Restore…" of={title} onClick={() => setOpen(true)} />
      {isOpen && <ConflictDialog id={id} onDone={onChange} onClose={() => setOpen(false)} />}
    </>
  );
}

function DismissalButton({
  problem,
  submission,
}: {
  readonly problem: ProblemView;
  readonly submission: Submission;
}) {
  const client = useClient();
  const isListed = problem.dismissed === null;
  const change = () => client.call(isListed ? dismissProblem : restoreProblem, { id: problem.id });
  return (
    <Button
      text={isListed ? "Dismiss" : "Restore"}
      of={problem.title}
      look="quiet"
      disabled={submission.busy}
      onClick={() => void submission.run(change)}
    />
  );
}

function Effects({ effects }: { readonly effects: readonly ProblemDescription[] }) {
  return (
    <details>
      <summary>{effects.length === 1 ? "1 related problem" : `${effects.length} related problems`}</summary>
      <ul>
        {effects.map((effect) => (
          <ProblemRow
            key={`${effect.key} ${effect.title}`}
            severity={effect.severity}
            title={<Title problem={effect} />}
          >
            <Explanation problem={effect} />
          </ProblemRow>
        ))}
      </ul>
    </details>
  );
}

function Title({ problem: { page, since, title } }: { readonly problem: ProblemDescription }) {
  const isLink = useMayOpen(page);
  return (
    <>
      {isLink ? <a href={`./${page}`}>{title}</a> : title} {since !== null && <Ago timestamp={since} />}
    </>
  );
}

function Explanation({ problem }: { readonly problem: ProblemDescription }) {
  const { manual, nodes, page, remedy, text, title } = problem;
  const isAboutDevice = useMayOpen(page) && page.startsWith(`${DEVICES_PATH}/`);
  const hasUnnamedNode = nodes.some((node) => !`${title} ${text}`.includes(node));
  return (
    <p>
      {isAboutDevice ? <Named text={text} /> : text} <span class="problem-remedy">{remedy}</span>
      {hasUnnamedNode && ` Reported by ${nodes.join(", ")}.`}
      <HelpLink manual={manual ?? undefined} />
    </p>
  );
}

/** False also for a page that only a newer node's UI has. */
function useMayOpen(page: string): boolean {
  const { rules } = usePrincipal();
  return mayOpenPath(useFeaturePages(), rules, page.replace(/[?#].*/, ""));
}
