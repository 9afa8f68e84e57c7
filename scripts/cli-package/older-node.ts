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

if (!("withResolvers" in Promise)) Object.assign(Promise, { withResolvers });
if (!("parse" in URL)) Object.assign(URL, { parse });
