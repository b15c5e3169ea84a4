// Fills a cache on demand.

/** Returns the value of `key` in a `Map` or a `WeakMap`, which `create` supplies the first time. */
export function getOrAdd<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => V,
): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, value = create());
  return value;
}
