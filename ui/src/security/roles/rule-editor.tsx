import { manifests } from "@pi-controller/catalog/manifests";
import { accessModelOf, verbs } from "@pi-controller/schema";
import { Button } from "../../components/button.tsx";
import { Icon } from "../../components/icon.tsx";
import { Problem } from "../../components/loaded-content.tsx";
import { Field, fieldsOf } from "../../forms/fields.tsx";
import { useProblems } from "../../forms/submission.tsx";
import { addDraft, problemText, type RuleDraft, toggled } from "./rules.ts";

const { resources } = accessModelOf(Object.values(manifests));

interface Properties {
  readonly legend: string;
  readonly drafts: readonly RuleDraft[];
  readonly onChange: (drafts: readonly RuleDraft[]) => void;
  /** The field's name in the API. */
  readonly name: string;
}

/** Edits rules: their verbs and resources, and optionally their ids and namespaces. */
export function RuleEditor({ legend, drafts, name, onChange }: Properties) {
  const { problemOf, problemUnder } = useProblems(name);
  const listProblem = drafts.length === 0 ? problemOf(name) : undefined;
  return (
    <fieldset class="rules">
      <legend>{legend}</legend>
      {drafts.map((draft, index) => (
        <RuleDraftEditor
          key={draft.number}
          draft={draft}
          title={`Rule ${index + 1}`}
          problem={problemText(draft, problemUnder(`${name}[${index}]`))}
          onChange={(changed) =>
            onChange(drafts.map((other) => (other.number === changed.number ? changed : other)))
          }
          onRemove={() => onChange(drafts.filter(({ number }) => number !== draft.number))}
        />
      ))}
      {listProblem !== undefined && <p class="problem">{listProblem}</p>}
      <Button text="Add a rule" icon="plus" look="quiet" onClick={() => onChange(addDraft(drafts))} />
    </fieldset>
  );
}

interface RuleProperties {
  readonly draft: RuleDraft;
  readonly title: string;
  readonly problem: string | undefined;
  readonly onChange: (draft: RuleDraft) => void;
  readonly onRemove: () => void;
}

function RuleDraftEditor({ draft, title, problem, onChange, onRemove }: RuleProperties) {
  const field = fieldsOf(draft, onChange);
  return (
    <fieldset class="rule" data-problem={problem === undefined ? undefined : ""}>
      <legend class="visually-hidden">{title}</legend>
      <div class="panel-title">
        <b aria-hidden="true">{title}</b>
        <button type="button" class="quiet" aria-label={`Remove ${title.toLowerCase()}`} onClick={onRemove}>
          <Icon name="remove" />
        </button>
      </div>
      <Choices legend="Actions" words={verbs} all="all actions" {...field("verbs")} />
      <Choices legend="Resources" words={resources} all="everything" {...field("resources")} />
      <div class="rule-limits">
        <Field label="Only these IDs (optional)" {...field("names")} placeholder="all" code />
        <Field label="Only in namespaces (optional)" {...field("namespaces")} placeholder="all" code />
      </div>
      <Problem text={problem} />
    </fieldset>
  );
}

interface ChoicesProperties {
  readonly legend: string;
  readonly words: readonly string[];
  readonly all: string;
  readonly value: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

function Choices({ legend, words, all, value: chosen, onChange }: ChoicesProperties) {
  return (
    <fieldset class="choices">
      <legend>{legend}</legend>
      {["*", ...words].map((word) => (
        <label key={word} class="choice">
          <input
            type="checkbox"
            checked={chosen.includes(word)}
            onChange={() => onChange(toggled(chosen, word))}
          />
          {word === "*" ? all : word}
        </label>
      ))}
    </fieldset>
  );
}
