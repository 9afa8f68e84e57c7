import type { Revised } from "@pi-controller/client";
import { type GpioPolicy, getPinPolicy, gpioPolicySchema, setPinPolicy } from "@pi-controller/pins/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { Facts, Section } from "../../components/panel.tsx";
import { useMay } from "../../context.ts";
import { choicesOf, Field, fieldsOf, SelectField } from "../../forms/fields.tsx";
import { numberIn } from "../../forms/filled-in.ts";
import { Form } from "../../forms/form.tsx";
import { useRevisedSave } from "../../forms/revision.tsx";
import { useLoaded, useSession } from "../../session/session-context.ts";

const actionTexts = { nothing: "Do nothing", stop: "Stop its outputs" } as const;
const clearTexts = {
  "by-hand": "Someone clears it",
  "with-the-alarm": "The alarm ends",
} as const;

/** The policy for nodes' outputs when an alarm occurs. */
export function PolicySection() {
  const mayChange = useMay()("update", "gpio-policy");
  const loaded = useLoaded((client, call) => client.callWithRevision(getPinPolicy, {}, call));
  return (
    <Section title="Safety policy" lead="What each node does on its own, even without a connection.">
      <LoadedContent loaded={loaded}>
        {({ revision, value: policy }) =>
          mayChange ? (
            <PolicyForm policy={policy} revision={revision} onSaved={loaded.replace} />
          ) : (
            <PolicyFacts policy={policy} />
          )
        }
      </LoadedContent>
    </Section>
  );
}

function PolicyFacts({ policy }: { readonly policy: GpioPolicy }) {
  const { boardMilliwatts } = policy;
  return (
    <Facts
      facts={[
        ["Under-voltage", actionTexts[policy.onUnderVoltage]],
        ["Overheating", actionTexts[policy.onOverTemperature]],
        ["Stop lasts until", clearTexts[policy.clear]],
        [
          "Power budget per board",
          boardMilliwatts === null ? "limit of its 3.3 V pins" : `${boardMilliwatts} mW`,
        ],
      ]}
    />
  );
}

interface Properties {
  readonly policy: GpioPolicy;
  readonly revision: string;
  readonly onSaved: (policy: Revised<GpioPolicy>) => void;
}

function PolicyForm({ policy, revision, onSaved }: Properties) {
  const { client } = useSession();
  const revised = useRevisedSave(revision);
  const [saved, setSaved] = useState(false);
  const [draft, setDraft] = useState({ ...policy, boardMilliwatts: String(policy.boardMilliwatts ?? "") });
  const field = fieldsOf(draft, (changed) => {
    setSaved(false);
    setDraft(changed);
  });
  const save = async () => {
    const text = draft.boardMilliwatts.trim();
    const body = { ...draft, boardMilliwatts: text === "" ? null : numberIn(text) };
    const input = parseInput(gpioPolicySchema, body, "policy");
    const answer = await revised(
      (options) => client.callWithRevision(setPinPolicy, input, options),
      ({ revision: next }) => next,
    );
    onSaved(answer);
    setSaved(true);
  };
  const actions = choicesOf(actionTexts);
  return (
    <div class="policy">
      <Form action="Save" busyText="Saving…" onSubmit={save}>
        <SelectField
          label="On under-voltage"
          {...field("onUnderVoltage")}
          choices={actions}
          hint="Switching off loads can keep the board running."
        />
        <SelectField label="On overheating" {...field("onOverTemperature")} choices={actions} />
        <SelectField label="Stop lasts until" {...field("clear")} choices={choicesOf(clearTexts)} />
        <Field
          label="Power budget per board, in mW"
          {...field("boardMilliwatts")}
          inputMode="numeric"
          placeholder="limit of its 3.3 V pins"
        />
      </Form>
      <p role="status" class="muted">
        {saved ? "Saved. All nodes apply it within seconds." : ""}
      </p>
    </div>
  );
}
