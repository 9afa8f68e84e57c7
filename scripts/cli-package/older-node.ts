// Polyfills for Node 20. Included only in the npm package, and loaded first.
const withResolvers = <T>() => {
  let resolve!: (value: T | PromiseLike<T>) => void;
  let reject!: (reason?: unknown) => void;
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve;
    reject = onReject;
  });
  return { promise, resolve, reject };
};
const parse = (url: string, base?: string) => (URL.canParse(url, base) ? new URL(url, base) : null);
const groupBy = <Key, Item>(items: Iterable<Item>, keyOf: (item: Item, index: number) => Key) => {
  const groups = new Map<Key, Item[]>();
  for (const [index, item] of [...items].entries()) {
    const key = keyOf(item, index);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
};

if (!("groupBy" in Map)) Object.assign(Map, { groupBy });
if (!("withResolvers" in Promise)) Object.assign(Promise, { withResolvers });
if (!("parse" in URL)) Object.assign(URL, { parse });
