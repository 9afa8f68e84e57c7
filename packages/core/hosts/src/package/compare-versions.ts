/** Compares Debian package versions as dpkg does (deb-version(7)). @returns a negative number if `a` is older */
export function comparePackageVersions(a: string, b: string): number {
  const [one, other] = [partsOf(a), partsOf(b)];
  return (
    one.epoch - other.epoch ||
    compareParts(one.upstream, other.upstream) ||
    compareParts(one.revision, other.revision)
  );
}

function partsOf(version: string) {
  const [, epoch = "0", upstream = "", revision = ""] = /^(?:(\d+):)?(.*?)(?:-([^-]*))?$/.exec(version) ?? [];
  return { epoch: Number(epoch), upstream, revision };
}

function compareParts(a: string, b: string): number {
  const [one, other] = [wordsOf(a), wordsOf(b)];
  for (let index = 0; index < Math.max(one.length, other.length); index++) {
    const [left = "", right = ""] = [one[index], other[index]];
    const order = index % 2 === 0 ? compareTexts(left, right) : Number(left) - Number(right);
    if (order !== 0) return order;
  }
  return 0;
}

/** Splits a version into alternating text and numbers, starting with a text that may be empty. */
function wordsOf(text: string): readonly string[] {
  const words = text.match(/\d+|\D+/g) ?? [];
  return /^\d/.test(text) ? ["", ...words] : words;
}

function compareTexts(a: string, b: string): number {
  for (let index = 0; index < Math.max(a.length, b.length); index++) {
    const order = rank(a, index) - rank(b, index);
    if (order !== 0) return order;
  }
  return 0;
}

/** A tilde sorts before the end of the text, and letters before all other characters. */
function rank(text: string, index: number): number {
  const character = text[index];
  if (character === undefined) return 0;
  if (character === "~") return -1;
  return character.charCodeAt(0) + (/[A-Za-z]/.test(character) ? 0 : 256);
}
