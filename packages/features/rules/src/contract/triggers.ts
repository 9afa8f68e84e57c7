// A rule's triggers as one list. The first is stored in `when`, and the others in `orWhen`.

interface Triggers<When> {
  when?: When | undefined;
  orWhen?: When[] | undefined;
}

export function triggersOf<When>({ orWhen = [], when }: Triggers<When>): When[] {
  return when === undefined ? [] : [when, ...orWhen];
}

/** The field that holds the trigger at this index of `triggersOf`. */
export function triggerField(index: number): string {
  return index === 0 ? "when" : `orWhen[${index - 1}]`;
}

export function mapTriggers<Rule extends Triggers<object>, When>(
  rule: Rule,
  map: (when: NonNullable<Rule["when"]>) => When,
): Omit<Rule, "orWhen" | "when"> & Triggers<When> {
  const { orWhen, when } = rule;
  return {
    ...rule,
    ...(when && { when: map(when) }),
    ...(orWhen && { orWhen: orWhen.map((each) => map(each)) }),
  };
}
