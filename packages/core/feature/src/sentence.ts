/** Ends an error's message with a full stop, so that another sentence can follow it. Its first word may be a name, and keeps its case. */
export function asSentence(message: string): string {
  const text = message.trim();
  return text === "" || /[.!?]$/.test(text) ? text : `${text}.`;
}

export function capitalized(phrase: string): string {
  return phrase.charAt(0).toUpperCase() + phrase.slice(1);
}
