// S3's answers are small, flat documents, so finding an element by name is all the XML that is needed.

const ENTITIES: Readonly<Record<string, string>> = { amp: "&", apos: "'", gt: ">", lt: "<", quot: '"' };

/** The text of the first element with this name; undefined if there is none, or it is empty. */
export function elementText(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}(?:\\s[^>]*)?>([^<]+)</${name}>`, "i").exec(xml)?.[1];
  return text?.replaceAll(/&(?:#(\d{1,5})|(\w+));/g, (entity, code?: string, named?: string) =>
    code === undefined ? (ENTITIES[named ?? ""] ?? entity) : String.fromCodePoint(Number(code)),
  );
}

export function escapeXml(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
