/** A service whose write changes one entry of a map. */
import { PersistentMap, S, service } from 'ironkeel';

const like = (likes, { post }) => {
  const count = (likes.get(post) ?? 0) + 1;
  return [likes.set(post, count), count];
};

export default service({
  name: 'likes',
  init: PersistentMap.empty(),
  requests: { like: { args: { post: S.nat }, returns: S.nat, apply: like } },
});
