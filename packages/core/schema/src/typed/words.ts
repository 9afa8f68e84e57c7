const YES = ["yes", "true", "on", "1"];
const NO = ["no", "false", "off", "0"];

/** Reads `yes`, `true`, `on` or `1`, and their opposites, in any case. @returns undefined for other text */
export function yesOrNo(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  return YES.includes(word) || (NO.includes(word) ? false : undefined);
}

/**
 * Finds the choice that was meant, ignoring case, blanks, hyphens and underscores. Where `on` and `off` are choices, the
 * other words for yes and no stand for them.
 */
export function readChoice<Choice extends string>(
  text: string,
  choices: readonly Choice[],
): Choice | undefined {
  const letters = (word: string): string => word.toLowerCase().replaceAll(/[\s_-]/g, "");
  const typed = letters(text);
  const isOn = yesOrNo(text);
  return (
    choices.find((choice) => choice === text) ??
    choices.find((choice) => letters(choice) === typed) ??
    choices.find((choice) => isOn !== undefined && choice === (isOn ? "on" : "off"))
  );
}
