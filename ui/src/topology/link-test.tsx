import {
  type BandwidthResult,
  type ProbeResult,
  probeLink,
  testBandwidth,
} from "@pi-controller/topology/contract";
import { formatBitRate } from "@pi-controller/topology/contract/link-summary";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { useClient, useMay } from "../context.ts";
import { formatMilliseconds } from "../format/quantity.ts";
import { InlineSelect } from "../forms/fields.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";

interface Properties {
  readonly from: string;
  readonly targets: readonly (readonly [id: string, name: string])[];
  /** The target that is chosen at first. */
  readonly suggested: string | undefined;
  readonly nameOf: (id: string) => string;
}

/** Probes a link from one node, or measures its bandwidth. */
export function LinkTest({ from, nameOf, suggested, targets }: Properties) {
  const client = useClient();
  const mayTest = useMay()("create", "bandwidth-tests");
  const [to, setTo] = useState(suggested ?? targets[0]?.[0] ?? "");
  const [result, setResult] = useState<ProbeResult | BandwidthResult | null>(null);
  const submission = useSubmission();
  const measure = (call: () => Promise<ProbeResult | BandwidthResult>) => () =>
    void submission.run(async () => {
      setResult(null);
      setResult(await call());
    });
  return (
    <div class="topology-test">
      <div class="toolbar topology-toolbar">
        <InlineSelect label="Test the link to" value={to} choices={targets} onChange={setTo} />
        <div class="button-group">
          <Button text="Probe" onClick={measure(() => client.call(probeLink, { from, to }))} />
          {mayTest && (
            <Button text="Test bandwidth" onClick={measure(() => client.call(testBandwidth, { from, to }))} />
          )}
        </div>
      </div>
      <div role="status">
        {submission.busy && <p class="muted">Measuring…</p>}
        {result !== null &&
          ("state" in result ? (
            <Probed result={result} nameOf={nameOf} />
          ) : (
            <Rates result={result} nameOf={nameOf} />
          ))}
      </div>
      <SubmissionError of={submission} />
    </div>
  );
}

interface ResultProperties<Result> {
  readonly result: Result;
  readonly nameOf: (id: string) => string;
}

function Probed({ nameOf, result: { from, reason, roundTrip, state, to } }: ResultProperties<ProbeResult>) {
  if (roundTrip === null) {
    return (
      <p>
        <Icon name="dead" tone="dead" /> {nameOf(from)} cannot reach {nameOf(to)}: {reason}
      </p>
    );
  }
  const look = state === "connected" ? "alive" : "suspect";
  return (
    <p>
      <Icon name={look} tone={look} /> {nameOf(from)} reaches {nameOf(to)} in{" "}
      <b>{formatMilliseconds(roundTrip.medianMs)}</b> ({formatMilliseconds(roundTrip.minMs)} to{" "}
      {formatMilliseconds(roundTrip.maxMs)})
      {state === "inbound-only" && `, but cannot dial it: ${reason ?? ""}`}
    </p>
  );
}

function Rates({ nameOf, result: { backward, forward, from, to } }: ResultProperties<BandwidthResult>) {
  const directions = [
    { label: `${nameOf(from)} to ${nameOf(to)}`, ...forward },
    { label: `${nameOf(to)} to ${nameOf(from)}`, ...backward },
  ];
  return (
    <>
      <dl class="topology-figures">
        {directions.map(({ bitsPerSecond, label }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{formatBitRate(bitsPerSecond)}</dd>
          </div>
        ))}
      </dl>
      <small>This is the encrypted mesh connection. On a small Pi, the CPU limits it, not the network.</small>
    </>
  );
}
