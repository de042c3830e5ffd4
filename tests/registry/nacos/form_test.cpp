#include "registry/nacos/form.hpp"

#include <doctest/doctest.h>

namespace warren::registry::nacos {

TEST_CASE("a form decodes its parameters, of which the first with a value wins") {
  Form form;
  form.parse("a=&b=x+y%26z=&&c");
  form.parse("a=1&b=2&on=True");
  CHECK(form.integer("a", 0) == 1);
  CHECK(form.text("b") == "x y&z=");
  CHECK(form.flag("on", false));
  CHECK_FALSE(form.error());
  form.required("c");
  form.real("b", 0);
  CHECK(form.error().value().text == "Param 'c' is required.");
}

TEST_CASE("metadata in a form is JSON or a list of pairs") {
  Form form;
  form.parse(R"(json={"a":"1","b":2}&pairs=a=1,b=2&broken=a)");
  CHECK(form.metadata("json") == Metadata{{"a", "1"}, {"b", "2"}});
  CHECK(form.metadata("pairs") == form.metadata("json"));
  CHECK_FALSE(form.error());
  form.metadata("broken");
  CHECK(form.error());
}

TEST_CASE("a form has a bounded number of parameters") {
  Form form;
  form.parse(std::string(Form::kParametersMax + 1, '&'));
  CHECK(form.error());
}

}  // namespace warren::registry::nacos
