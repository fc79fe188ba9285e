/** One cluster of three processes is stopped and killed in every way. The suites run in the order of these imports. */
import './restarts/leader-killed';
import './restarts/rolling-restart';
import './restarts/outcome-unknown';
import './restarts/hold-expiry';
import './restarts/lost-majority';
