import { type GpioPolicy, gpioPolicySchema, parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { Facts, Section } from "../../components/panel.tsx";
import { useMay } from "../../context.ts";
import { choicesOf, Field, SelectField } from "../../forms/fields.tsx";
import { Form } from "../../forms/form.tsx";
import { useLoaded, useSession } from "../../session/session-context.ts";

const actTexts = { nothing: "Do nothing", stop: "Stop its outputs" } as const;
const clearTexts = {
  "by-hand": "Someone clears it",
  "with-the-alarm": "The alarm ends",
} as const;

/** What every node does with its outputs by itself. */
export function PolicySection() {
  const mayChange = useMay()("update", "gpio-policy");
  const loaded = useLoaded((client, call) => client.gpio.policy(call));
  return (
    <Section title="Safety policy" lead="What each node does on its own, even without a connection.">
      <LoadedContent loaded={loaded}>
        {(policy) =>
          mayChange ? (
            <PolicyForm policy={policy} onSaved={loaded.replace} />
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
        ["Under-voltage", actTexts[policy.onUnderVoltage]],
        ["Overheating", actTexts[policy.onOverTemperature]],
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
  readonly onSaved: (policy: GpioPolicy) => void;
}

function PolicyForm({ policy, onSaved }: Properties) {
  const { client } = useSession();
  const [saved, setSaved] = useState(false);
  const [draft, setDraft] = useState({
    ...policy,
    boardMilliwatts: policy.boardMilliwatts === null ? "" : String(policy.boardMilliwatts),
  });
  const change = (changes: Partial<typeof draft>) => {
    setSaved(false);
    setDraft({ ...draft, ...changes });
  };
  const save = async () => {
    const text = draft.boardMilliwatts.trim();
    const milliwatts = Number.isNaN(Number(text)) ? text : Number(text);
    const body = { ...draft, boardMilliwatts: text === "" ? null : milliwatts };
    onSaved(await client.gpio.setPolicy(parseInput(gpioPolicySchema, body, "policy")));
    setSaved(true);
  };
  const acts = choicesOf(actTexts);
  return (
    <div class="policy">
      <Form action="Save" busyText="Saving…" onSubmit={save}>
        <SelectField
          label="On under-voltage"
          value={draft.onUnderVoltage}
          onChange={(onUnderVoltage) => change({ onUnderVoltage })}
          choices={acts}
          hint="Switching off loads can keep the board running."
          name="onUnderVoltage"
        />
        <SelectField
          label="On overheating"
          value={draft.onOverTemperature}
          onChange={(onOverTemperature) => change({ onOverTemperature })}
          choices={acts}
          name="onOverTemperature"
        />
        <SelectField
          label="Stop lasts until"
          value={draft.clear}
          onChange={(clear) => change({ clear })}
          choices={choicesOf(clearTexts)}
          name="clear"
        />
        <Field
          label="Power budget per board, in mW"
          value={draft.boardMilliwatts}
          onInput={(boardMilliwatts) => change({ boardMilliwatts })}
          inputMode="numeric"
          placeholder="limit of its 3.3 V pins"
          name="boardMilliwatts"
        />
      </Form>
      <p role="status" class="muted">
        {saved ? "Saved. All nodes apply it within seconds." : ""}
      </p>
    </div>
  );
}
