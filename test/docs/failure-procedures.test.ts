/** Follows the manual when a disk or a node fails. */
import './procedures/full-disk';
import './procedures/failures';
import './procedures/state';
