//go:build e2e

package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"net/http"
	"strings"
	"time"

	"github.com/isthmusdata/isthmus/agent"
	"github.com/isthmusdata/isthmus/internal/test/freeport"
	"github.com/isthmusdata/isthmus/internal/test/testca"
)

// registryShop has the credentials for the agent shop-1, which has TLS, logins and ACLs.
type registryShop struct {
	trust       *x509.CertPool
	certificate tls.Certificate
	token       string
}

func (l *boundCluster) startRegistryShop() registryShop {
	cert, key, trust := certificate(l.t, "127.0.0.1")
	ca, issuer, operator := testca.MustSign(l.t, nil, testca.Authority("shop")), startPlatform(l.t, nil), l.dialAsOperator()
	caFile, _ := ca.MustWrite(l.t, l.dir, "shop-ca")
	for _, user := range []string{"admin", "writer", "reader", "nobody"} {
		l.must(operator.CreateUser(l.ctx, user, []string{"shop"}, "the password of "+user))
	}
	for _, args := range []string{
		"acl create --user admin --operation all --topic *", "acl create --user writer --operation write --topic shop-orders",
		"acl create --user reader --operation read --topic shop-orders", "acl mode on", "user rule create shop --ca " + caFile,
		"user issuer create google --google --audience shop --allow " + googleAgent + " --keys-url " + issuer.url + "/keys",
	} {
		l.run(strings.Fields(args + " --group shop")...)
	}
	l.addAgent("shop-1", "shop", rolesOf("produce", "fetch"), l.withCertificate, func(c *agent.Config) {
		c.TLSCert, c.TLSKey, c.KafkaLogins = cert, key, []string{"scram", "oauthbearer", "certificate"}
		c.Listeners = []agent.Listener{{Name: "mutual", Address: freeport.Of(l.t), TLSCert: cert, TLSKey: key, Logins: []string{"certificate"}}}
	})
	app := testca.MustSign(l.t, ca, &x509.Certificate{
		Subject: pkix.Name{CommonName: "app"}, NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return registryShop{trust, app.TLS(), issuer.google("shop")}
}

// shopClient connects anew for each request.
func (l *boundCluster) shopClient(s registryShop, listener, authorization string, certificates ...tls.Certificate) registryUser {
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: s.trust, Certificates: certificates}}
	return registryUser{l.t, "https://" + l.running("shop-1").ListenerAddress(listener), http.Header{"Authorization": {authorization}}, &http.Client{Transport: transport}}
}

func (l *boundCluster) shopUser(s registryShop, name string) registryUser {
	return l.shopClient(s, "default", "Basic "+base64.StdEncoding.EncodeToString([]byte(name+":the password of "+name)))
}

func (l *boundCluster) registryAccess(s registryShop) {
	admin, writer, reader, partner := l.shopUser(s, "admin"), l.shopUser(s, "writer"), l.shopUser(s, "reader"), l.registryAt("partner-1", "")

	// Each user asks the same while a subject exists, and after it is gone.
	secret := registration("Salary", "int")
	id, guid := admin.registers("shop-salaries-value", secret)
	admin.plays(`PUT /config/shop-salaries-value {"compatibility":"FULL"} => 200`)
	questions := []string{"GET /subjects?deleted=true", "GET /schemas"}
	for _, part := range []string{"", "/schema", "/subjects", "/versions"} {
		questions = append(questions, "GET /schemas/ids/"+id+part, "GET /schemas/guids/"+guid+part)
	}
	for _, subject := range []string{"shop-salaries-value", "id:" + id} {
		for _, q := range []string{
			"GET /subjects/$/versions", "GET /subjects/$/versions/1", "GET /subjects/$/versions/2", "GET /subjects/$/versions/1/referencedby", "GET /config/$",
			"GET /config/$?defaultToGlobal=true", "GET /mode/$", "POST /subjects/$ " + secret, "POST /compatibility/subjects/$/versions/1 " + secret,
			"POST /subjects/shop-orders-value/versions " + registration("Spy", "Salary", "$"), "DELETE /subjects/$/versions/2",
		} {
			questions = append(questions, strings.ReplaceAll(q, "$", subject))
		}
	}
	questions = append(questions, "POST /subjects/Salary "+secret, "POST /subjects/Salary?deleted=true "+secret, "POST /subjects/shop-orders-value?deleted=true "+secret)
	hidden := map[string][2]string{}
	for _, q := range questions {
		if strings.HasPrefix(q, "GET") || strings.HasPrefix(q, "POST /subjects/Salary") {
			admin.send(q) // fills the cache
		}
		hidden[q] = [2]string{writer.send(q), partner.send(q)}
	}
	admin.plays(`
		DELETE /config/shop-salaries-value => 200
		DELETE /subjects/shop-salaries-value => 200
		DELETE /subjects/shop-salaries-value?permanent=true => 200
		GET /schemas/ids/` + id + ` => 404`)
	for _, q := range questions {
		if missing := [2]string{writer.send(q), partner.send(q)}; missing != hidden[q] {
			l.t.Errorf("%s\n hidden: %q\nmissing: %q", q, hidden[q], missing)
		}
	}

	money, _ := admin.registers("shop-salaries-key", registration("Money", "int"))
	order, _ := admin.registers("shop-orders-value", registration("Order", "Money", "shop-salaries-key"))
	names := []string{"$money", money, "$order", order, "$same", registration("Order", "Money", "id:"+money), "$new", registration("New", "int")}
	admin.plays(`GET /subjects/shop-orders-value/versions/1 => 200 "subject":"shop-salaries-key"`)
	for _, u := range []registryUser{reader, partner} {
		u.awaits(`GET /subjects => 200 ["shop-orders-value"]`) // another agent may still have the list in its cache
		u.plays(`
			GET /subjects/shop-orders-value/versions/1 => 200 "subject":"id:$money"
			GET /schemas/ids/$order => 200 "subject":"id:$money"
			GET /subjects/id:$money/versions/1 => 200 Money
			GET /schemas/ids/$money/subjects => 200 []
			POST /subjects/shop-orders-value/versions $same => 200 "id":$order
			POST /subjects/shop-orders-key/versions $new => 403 40301
			PUT /config/shop-orders-value {"compatibility":"NONE"} => 403 40301
			DELETE /subjects/shop-orders-value => 403 40301`, names...)
	}
	writer.plays(`
		POST /subjects/shop-orders-key/versions $new => 200
		POST /subjects/common/versions $new => 200
		PUT /config/shop-orders-key {"compatibility":"NONE"} => 200
		POST /subjects/shop-salaries-value/versions $new => 403 User:writer
		POST /subjects/shop-unborn-value/versions $new => 403 User:writer
		PUT /mode/shop-orders-key {"mode":"READONLY"} => 403
		DELETE /subjects/common => 403 any topic`, names...)
	reader.plays(`
		POST /subjects/common/versions $new => 200
		POST /subjects/other/versions $new => 403
		PUT /config {"compatibility":"NONE"} => 403`, names...)
	l.shopUser(s, "nobody").plays("GET /subjects => 200 []\nGET /subjects/common/versions/1 => 404 40401")

	l.run("grant", "delete", "orders")
	partner.awaits("GET /schemas/ids/" + order + " => 404 40403")
}

func (l *boundCluster) registryLogins(s registryShop) {
	l.registryAt("shop-1", "").plays("GET / => 400 https://")
	l.shopClient(s, "default", "").plays("GET / => 401 log in with")
	known := map[string]registryUser{
		"User:google:" + googleAgent: l.shopClient(s, "default", "Bearer "+s.token), "User:reader": l.shopUser(s, "reader"),
		"User:CN=app": l.shopClient(s, "default", "", s.certificate), "CN=app": l.shopClient(s, "mutual", "", s.certificate),
	}
	for principal, u := range known {
		u.plays("DELETE /subjects/common => 403 " + principal)
	}
	leaver := l.shopUser(s, "nobody")
	leaver.plays("GET / => 200")
	l.run("user", "delete", "nobody")
	leaver.awaits("GET / => 401")

	admin, body := l.shopUser(s, "admin"), registration("Kept", "int")
	id, _ := admin.registers("shop-salaries-value", body)
	cached := "GET /schemas/ids/" + id + " => 200 Kept\nPOST /subjects/shop-salaries-value/versions " + body + " => 200 " + id
	admin.plays(cached)
	waited := make(chan string, 1)
	l.restartControl(func() {
		go func() { waited <- admin.send("GET /schemas/ids/" + id + "/subjects") }()
		admin.plays(cached)
		known["User:google:"+googleAgent].plays("GET / => 200")
		known["User:CN=app"].plays("GET / => 200")
	})
	if got := <-waited; got != `200 ["shop-salaries-value"]` && !strings.HasPrefix(got, "503") {
		l.t.Errorf("a request that waited for the control plane gets %s", got)
	}
	if metric(l.t, l.running("shop-1"), "isthmus_registry_cache_total", "result", "stale") == 0 {
		l.t.Error("no answer counts as stale")
	}
}
