import { type Check, type Diagnosis, diagnoseNode, testPins } from "@pi-controller/machine/contract";
import { checksSummary, diagnosisText, REPORT_FILE } from "@pi-controller/machine/contract/doctor-report";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { ListTable } from "../components/list-table.tsx";
import { useClient, useMay } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { saveText } from "../forms/files.tsx";
import { FormDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useSession } from "../session/session-context.ts";

const badges: Readonly<Record<Check["status"], string>> = {
  ok: "alive",
  warning: "suspect",
  failed: "dead",
  skipped: "left",
};

/** Checks a node on request, as `pi-controller doctor` does. */
export function DoctorPanel({ node: { id } }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const client = useClient();
  const mayTestPins = useMay()("create", "gpio");
  const submission = useSubmission();
  const [diagnosis, setDiagnosis] = useState<Diagnosis | null>(null);
  const [pinChecks, setPinChecks] = useState<readonly Check[]>([]);
  const [isTesting, setTesting] = useState(false);
  const checks = [...pinChecks, ...(diagnosis?.checks ?? [])];
  return (
    <section class="panel" aria-label="Doctor">
      <div class="panel-title">
        <h2>Doctor</h2>
        <HelpLink manual="guides/doctor" />
        <Button
          text={submission.busy ? "Checking…" : "Run checks"}
          disabled={lost.value || submission.busy}
          onClick={() =>
            void submission.run(async () => setDiagnosis(await client.call(diagnoseNode, { id })))
          }
        />
      </div>
      <SubmissionError of={submission} what="Could not run the checks" />
      {diagnosis === null ? (
        <p class="muted">Checks the hardware, system and network, and shows how to fix each problem.</p>
      ) : (
        <>
          <p role="status">
            {checksSummary(checks)}
            {diagnosis.simulated && " This board is simulated."}
          </p>
          <CheckTable checks={checks} />
          <div class="actions">
            {mayTestPins && (
              <Button text="Test pins" disabled={lost.value} onClick={() => setTesting(true)} />
            )}
            <Button
              text="Download report"
              onClick={() => saveText(REPORT_FILE, diagnosisText({ ...diagnosis, checks }))}
            />
          </div>
        </>
      )}
      {isTesting && <JumperDialog id={id} onDone={setPinChecks} onClose={() => setTesting(false)} />}
    </section>
  );
}

function CheckTable({ checks }: { readonly checks: readonly Check[] }) {
  return (
    <ListTable
      label="Checks"
      columns={[
        { label: "Check", cell: ({ name }) => name },
        {
          label: "Result",
          cell: ({ status }) => <span class={`badge badge-${badges[status]}`}>{status}</span>,
        },
        {
          label: "Details",
          cell: ({ detail, fix, manual }) => (
            <div>
              {detail}
              {fix !== undefined && (
                <div>
                  <b>Fix:</b> {fix}
                </div>
              )}
              <HelpLink manual={manual} />
            </div>
          ),
        },
      ]}
      rows={checks}
      keyOf={({ name }) => name}
    />
  );
}

interface JumperProperties {
  readonly id: string;
  readonly onDone: (checks: readonly Check[]) => void;
  readonly onClose: () => void;
}

function JumperDialog({ id, onDone, onClose }: JumperProperties) {
  const client = useClient();
  const [{ from, to }, field] = useDraft({ from: "", to: "" });
  return (
    <FormDialog
      title="Test two pins"
      manual="guides/doctor#jumper-test"
      action="Start test"
      busyText="Testing…"
      onSubmit={async () => (await client.call(testPins, { id, from: from.trim(), to: to.trim() })).checks}
      onDone={onDone}
      onClose={onClose}
    >
      <p>
        Connect two free pins with a jumper wire. The test drives both, so <b>disconnect everything else</b>{" "}
        from them.
      </p>
      <Field label="First pin" {...field("from")} placeholder="GPIO23" />
      <Field label="Second pin" {...field("to")} placeholder="GPIO24" />
    </FormDialog>
  );
}
