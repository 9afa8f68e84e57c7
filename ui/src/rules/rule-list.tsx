import { listDevices } from "@pi-controller/devices/contract";
import { listRules, type Rule, specOf } from "@pi-controller/rules/contract";
import { describeRule, type Names } from "@pi-controller/rules/describe";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Field } from "../forms/fields.tsx";
import { useChanges, useLoaded, useNameOf } from "../session/session-context.ts";
import { draftOf, type RuleDraft } from "./draft.ts";
import { RuleDialog } from "./rule-dialog.tsx";
import { RuleItem } from "./rule-item.tsx";
import { SequenceDialog } from "./sequence-dialog.tsx";
import { useRules } from "./use-rules.ts";
import "./rules.css";

const SEARCH_FROM = 10;
const DEFINITION_EVENT = /^devices\.device\.(created|updated|deleted)$/;

interface Properties {
  /** Only the rules that use this device. */
  readonly device?: string;
  /** The rule in the editor, if that is open. */
  readonly draft: RuleDraft | null;
  readonly onDraft: (draft: RuleDraft | null) => void;
  readonly empty: ComponentChildren;
}

/** Rules as sentences, and their editor. */
export function RuleList({ device, draft, empty, onDraft }: Properties) {
  const loaded = useRules(device);
  const changes = useChanges(({ type }) => DEFINITION_EVENT.test(type), 30);
  // Saving a sequence adds a device without an event about devices.
  const ruleCount = loaded.value?.items.length;
  const devices =
    useLoaded((client, call) => client.call(listDevices, {}, call), [changes, ruleCount]).value?.items ?? [];
  const isAdding = draft?.isNew === true;
  const allRules = useLoaded(
    async (client, call) => (isAdding ? client.call(listRules, {}, call) : { items: [] }),
    [isAdding],
  );
  const [search, setSearch] = useState("");
  const byName = new Map(devices.map((each) => [each.name, each]));
  const names: Names = { device: (name) => byName.get(name), node: useNameOf() };
  const matches = (rule: Rule): boolean =>
    `${rule.name} ${rule.displayName ?? ""} ${describeRule(rule, names)}`
      .toLowerCase()
      .includes(search.trim().toLowerCase());
  return (
    <>
      <LoadedContent loaded={loaded}>
        {({ items }) => {
          const shown = items.filter(matches);
          return (
            <>
              {(items.length >= SEARCH_FROM || search !== "") && (
                <Field label="Search rules" value={search} onInput={setSearch} />
              )}
              {shown.length === 0 ? (
                <p class="empty">{items.length === 0 ? empty : "No rule matches."}</p>
              ) : (
                <ul class="rule-list">
                  {shown.map((rule) => (
                    <RuleItem
                      key={`${rule.runsOn} ${rule.name}`}
                      rule={rule}
                      names={names}
                      onEdit={() => onDraft(draftOf(specOf(rule)))}
                      onChange={loaded.reload}
                    />
                  ))}
                </ul>
              )}
            </>
          );
        }}
      </LoadedContent>
      {draft?.type === "sequence" && (
        <SequenceDialog
          initial={draft}
          devices={devices}
          onDone={loaded.reload}
          onClose={() => onDraft(null)}
        />
      )}
      {draft !== null && draft.type !== "sequence" && (
        <RuleDialog
          initial={draft}
          taken={allRules.value?.items.map(({ name }) => name) ?? []}
          devices={devices}
          names={names}
          onDone={loaded.reload}
          onClose={() => onDraft(null)}
        />
      )}
    </>
  );
}
