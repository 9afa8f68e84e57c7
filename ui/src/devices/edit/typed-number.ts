import { numberIn } from "../../forms/filled-in.ts";

/** Like `numberIn`, and also accepts the decimal comma that many phones offer. `1,000` is ambiguous and stays text. */
export function typedNumber(text: string): number | string {
  return numberIn(/^\s*-?[1-9]\d{0,2},\d{3}\s*$/.test(text) ? text : text.replace(",", "."));
}
