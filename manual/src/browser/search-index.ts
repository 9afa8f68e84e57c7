import MiniSearch from "minisearch";
import { stemmer } from "stemmer";

/** One section of a page, as listed in `search.json`. */
export interface SearchEntry {
  /** Its URL, relative to the site. */
  readonly id: string;
  readonly part: string;
  /** The page's title. */
  readonly page: string;
  /** The page's title again for the text before the first section. */
  readonly heading: string;
  readonly text: string;
  /** Multiplies its score. */
  readonly weight: number;
}

export interface SearchResult extends SearchEntry {
  /** A short passage of the text. The items at odd indexes are the words that matched. */
  readonly excerpt: readonly string[];
}

export type Search = (query: string) => readonly SearchResult[];

const MAX_RESULTS = 12;
/** Otherwise the sections of a page whose title matches would push out all other pages. */
const MAX_RESULTS_PER_PAGE = 2;
const EXCERPT_WORDS = 26;
/** How much of the excerpt comes before the first match. */
const CONTEXT_WORDS = 6;

const STOP_WORDS: ReadonlySet<string> = new Set(
  "a an and are be by can do does for how i in is it my of or the to what when why with".split(" "),
);

/** Indexes the entries, in small batches so that typing stays smooth. */
export async function createSearch(entries: readonly SearchEntry[]): Promise<Search> {
  const byId = new Map(entries.map((entry) => [entry.id, entry]));
  const index = new MiniSearch<SearchEntry>({ fields: ["page", "heading", "text"], processTerm: termOf });
  await index.addAllAsync(entries, { chunkSize: 50 });
  return (query) =>
    index
      .search(query, {
        boost: { page: 2, heading: 3 },
        boostDocument: (id: string) => byId.get(id)?.weight ?? 1,
        // Only the last word can be unfinished.
        prefix: (_term, position, terms) => position === terms.length - 1,
        fuzzy: (term) => (term.length > 4 ? 1 : false),
      })
      .filter(limitPerPage())
      .slice(0, MAX_RESULTS)
      .flatMap(({ id, terms }) => {
        const entry = byId.get(id as string);
        return entry === undefined ? [] : [{ ...entry, excerpt: excerptOf(entry.text, terms) }];
      });
}

/** @returns a filter that accepts only the first few results of each page */
function limitPerPage(): (result: { readonly id: string }) => boolean {
  const counts = new Map<string, number>();
  return ({ id }) => {
    const page = id.replace(/#.*/, "");
    const count = (counts.get(page) ?? 0) + 1;
    counts.set(page, count);
    return count <= MAX_RESULTS_PER_PAGE;
  };
}

function termOf(word: string): string | null {
  return STOP_WORDS.has(word.toLowerCase()) ? null : stemmer(word);
}

function excerptOf(text: string, terms: readonly string[]): string[] {
  const isMatch = (word: string) => terms.includes(stemmer(word));
  // The words are at the odd indexes.
  const pieces = text.split(/([\p{L}\p{N}]+)/u);
  const first = pieces.findIndex((piece, index) => index % 2 === 1 && isMatch(piece));
  const start = Math.max(0, first - 2 * CONTEXT_WORDS);
  const end = start + 2 * EXCERPT_WORDS;
  const excerpt: string[] = [];
  let plain = start > 1 ? "…" : "";
  for (const piece of pieces.slice(start, end)) {
    if (isMatch(piece)) {
      excerpt.push(plain, piece);
      plain = "";
    } else {
      plain += piece;
    }
  }
  return [...excerpt, end < pieces.length ? `${plain}…` : plain];
}
