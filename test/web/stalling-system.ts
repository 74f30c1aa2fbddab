/** A service that never answers a request once a confirmation of it is lost. */
import { copier } from '../checks/episodes/copier.ts';

export default copier('confirms only once');
